// Package k8s is the provider that Consul names itself.
package k8s

import (
	"errors"
	"log"
)

// Provider finds nothing.
type Provider struct{}

// Addrs says so.
func (*Provider) Addrs(map[string]string, *log.Logger) ([]string, error) {
	return nil, errors.New("there is no Kubernetes here")
}

// Help is for an option that is not there.
func (*Provider) Help() string { return "" }
