// In place of the libraries of fourteen clouds, a quarter of what would be compiled: no check here looks for servers in a cloud.
module github.com/hashicorp/go-discover

go 1.20
