package service

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"deliverystat/cmd/internal/config"
	"deliverystat/operations/inspect/brokers"
)

var errInstanceInUse = errors.New("another replica on this machine has that name: give each replica its own --instance-id")

// lockInstance keeps a second replica on this machine from joining the groups under the name of the first, which is
// the host name by default. Kafka cannot tell that from a restart, and would fence the healthy replica.
//
// The counts stay exact without the lock. So a replica also starts if it has no writable temporary directory.
func (s *Service) lockInstance(cluster *brokers.Cluster) error {
	if s.instanceLock != nil || !s.o.Has(config.RoleProcessors) {
		return nil
	}
	lock, err := openOwnFile(s.instanceLockPath(cluster))
	if err == nil {
		if err = syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err == nil {
			s.instanceLock = lock
			return nil
		}
		_ = lock.Close() // nothing was written
	}
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return fmt.Errorf("--instance-id=%s: %w", s.o.Name(), errInstanceInUse)
	}
	s.log.Debug("failed to lock the instance id", "err", err)
	return nil
}

// instanceLockPath identifies the cluster by its advertised addresses, which do not depend on how --kafka-brokers is spelled.
func (s *Service) instanceLockPath(cluster *brokers.Cluster) string {
	var addresses []string
	for _, broker := range cluster.Client.Brokers() {
		addresses = append(addresses, broker.Addr())
	}
	slices.Sort(addresses)
	member := sha256.Sum256(fmt.Appendln(nil, os.Geteuid(), addresses, s.topics.DeliveryGroup, s.o.Name()))
	return filepath.Join(os.TempDir(), fmt.Sprintf("deliverystat-%x.lock", member[:16]))
}

// openOwnFile opens or creates a file in a shared directory. It refuses that of another user, who could hold its lock forever.
func openOwnFile(path string) (*os.File, error) {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR|syscall.O_NOFOLLOW, 0o600) //nolint:gosec // G304: the name is a hash
	if err != nil {
		return nil, fmt.Errorf("opening the lock: %w", err)
	}
	var info syscall.Stat_t
	if err := syscall.Fstat(int(file.Fd()), &info); err != nil || int(info.Uid) != os.Geteuid() {
		return nil, errors.Join(fmt.Errorf("%s is not a file of this user", path), err, file.Close())
	}
	return file, nil
}

func (s *Service) unlockInstance() {
	if s.instanceLock != nil {
		_ = os.Remove(s.instanceLock.Name()) // a file that stays, as after a crash, is reused
		_ = s.instanceLock.Close()
	}
}
