package service

import (
	"github.com/prometheus/client_golang/prometheus"

	"deliverystat/kafka/tablestore"
)

// diskMetrics registers the space of the file system with the state directory. The gauges have the instance ID, because
// a trend over days must outlast the address of a pod.
func (s *Service) diskMetrics() {
	labels := prometheus.Labels{"instance_id": s.o.Name()}
	size := prometheus.NewDesc("deliverystat_disk_size_bytes",
		"Size of the file system with the state directory. Absent if the file system does not report it.", nil, labels)
	available := prometheus.NewDesc("deliverystat_disk_available_bytes",
		"Space that an ordinary user can still write in the file system with the state directory. Absent like deliverystat_disk_size_bytes.", nil, labels)
	s.registry.MustRegister(prometheus.CollectorFunc(func(ch chan<- prometheus.Metric) {
		space, err := tablestore.SpaceOf(s.o.StateDir)
		if err != nil || !space.Known() { // an error would fail the whole scrape, and the stores report a broken disk
			return
		}
		ch <- prometheus.MustNewConstMetric(size, prometheus.GaugeValue, float64(space.Size))
		ch <- prometheus.MustNewConstMetric(available, prometheus.GaugeValue, float64(space.Available))
	}))
}
