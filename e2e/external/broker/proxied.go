package broker

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"deliverystat/e2e/process"
	"deliverystat/e2e/proxy"
)

// Proxied is a cluster that clients reach through one proxy for each node, by ClientAddresses. The nodes, and
// clients that use Addresses, connect directly.
type Proxied struct {
	*Cluster
	Proxies []*proxy.Proxy // by node, the first is that of node 1
}

// StartProxied starts n nodes with everything in dir, behind proxies. overrides
// are as for [New].
func StartProxied(ctx context.Context, dir string, n int, overrides ...string) (*Proxied, error) {
	c, err := allocate(ctx, dir, n)
	if err != nil {
		return nil, err
	}
	ports, err := process.FreePorts(n)
	if err != nil {
		return nil, err
	}
	p := &Proxied{Cluster: c}
	for i, node := range c.nodes {
		behind := fmt.Sprintf("127.0.0.1:%d", ports[i])
		front, err := proxy.Listen(ctx, behind)
		if err != nil {
			return nil, err
		}
		p.Proxies = append(p.Proxies, front)
		node.overrides = []string{
			fmt.Sprintf("listeners=PLAINTEXT://%s,CLIENTS://%s,CONTROLLER://127.0.0.1:%d", node.address(), behind, node.controllerPort),
			fmt.Sprintf("advertised.listeners=PLAINTEXT://%s,CLIENTS://%s", node.address(), front.Address()),
			"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CLIENTS:PLAINTEXT,CONTROLLER:PLAINTEXT",
		}
	}
	c.overrides = overrides
	return p, c.formatAndStart(ctx)
}

// Interpose restarts the only node of a cluster with a proxy before its plaintext listener. The node's requests to itself,
// such as transaction markers, pass the proxy too. The caller closes it.
func (c *Cluster) Interpose(ctx context.Context) (*proxy.Proxy, error) {
	n := c.nodes[0]
	front, err := proxy.Listen(ctx, n.address())
	if err != nil {
		return nil, err
	}
	const setting = "advertised.listeners="
	var advertised string
	for line := range strings.Lines(c.properties(1)) {
		if strings.HasPrefix(line, setting) { // the last one counts
			advertised = strings.TrimSpace(line)
		}
	}
	n.overrides = append(n.overrides, strings.Replace(advertised, "PLAINTEXT://"+n.address(), "PLAINTEXT://"+front.Address(), 1))
	if err := errors.Join(c.StopNode(1), c.configure(1)); err != nil {
		return nil, errors.Join(err, front.Close())
	}
	if err := c.startAll(ctx); err != nil {
		return nil, errors.Join(err, front.Close())
	}
	return front, nil
}

// ClientAddresses returns the addresses of the proxies, as the flag
// --kafka-brokers takes them.
func (p *Proxied) ClientAddresses() string {
	addresses := make([]string, len(p.Proxies))
	for i, front := range p.Proxies {
		addresses[i] = front.Address()
	}
	return strings.Join(addresses, ",")
}

// Close ends nodes and proxies.
func (p *Proxied) Close() error {
	err := p.Cluster.Close()
	for _, front := range p.Proxies {
		_ = front.Close() // only a listener
	}
	return err
}
