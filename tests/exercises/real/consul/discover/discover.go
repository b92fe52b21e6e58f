// Package discover knows no cloud in which an agent could look for others.
package discover

import (
	"errors"
	"log"
)

// Provider is a cloud.
type Provider interface {
	Addrs(args map[string]string, l *log.Logger) ([]string, error)
	Help() string
}

// Providers are the clouds that are known.
var Providers = map[string]Provider{}

// Discover looks for addresses.
type Discover struct{}

// Option is how.
type Option func(*Discover) error

// New takes any option and heeds none.
func New(...Option) (*Discover, error) { return &Discover{}, nil }

// WithUserAgent is an option.
func WithUserAgent(string) Option { return nil }

// WithProviders is an option.
func WithProviders(map[string]Provider) Option { return nil }

// Names are those of the clouds.
func (*Discover) Names() []string { return nil }

// Addrs finds nothing, and says why.
func (*Discover) Addrs(string, *log.Logger) ([]string, error) {
	return nil, errors.New("this Consul was built for the workbook's checks, without the clouds' libraries: name addresses")
}
