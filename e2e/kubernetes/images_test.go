//go:build kubernetes

package kubernetes_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"

	"github.com/stretchr/testify/require"
)

const (
	testImage     = registry + "/deliverystat:test"
	previousImage = registry + "/deliverystat:previous"
)

// pushImages fills the registry with the images of this revision, of the previous release and of the pod sandbox.
func (l *lab) pushImages() {
	l.t.Helper()
	if os.Getenv(envBinary) == "" {
		l.run("crane", "push", "--index", filepath.Join(l.dir, "image", "layout"), testImage)
	} else {
		l.pushPrograms(testImage, "deliverystat")
	}
	l.digest = strings.TrimSpace(l.run("crane", "digest", testImage))
	l.pushPrograms(previousImage, l.previousBinary())
	l.pushPrograms(registry+"/pause:1", "pause")
}

func (l *lab) previousBinary() string { return filepath.Join(l.dir, "previous", "deliverystat") }

// pushClient builds an image with a database client, and with the other programs that the chart requires.
func (l *lab) pushClient(client string) (image string) {
	l.t.Helper()
	image = registry + "/" + filepath.Base(client) + ":1"
	l.pushPrograms(image, client, "sh", "date", "cat")
	return image
}

// pushPrograms builds an image of this machine's programs and their libraries. The first program is the entry point.
func (l *lab) pushPrograms(image string, names ...string) {
	l.t.Helper()
	root := filepath.Join(l.t.TempDir(), "root")
	for _, name := range names {
		program, err := exec.LookPath(name)
		require.NoError(l.t, err)
		l.run("install", "-D", program, filepath.Join(root, "bin", filepath.Base(name)))
		libraries, _, _ := try("ldd", program) // fails for a static program
		for _, library := range regexp.MustCompile(`/\S+`).FindAllString(libraries, -1) {
			l.run("install", "-D", library, filepath.Join(root, library))
		}
	}
	// crane would compress a plain archive several times.
	l.run("tar", "--create", "--use-compress-program=gzip -1", "--file", root+".tgz", "--directory", root, ".")
	l.run("crane", "append", "--oci-empty-base", "--new_layer", root+".tgz", "--new_tag", image)
	l.run("crane", "mutate", "--set-platform", "linux/"+runtime.GOARCH, "--env", "PATH=/bin", "--user", "65532:65532",
		"--entrypoint", "/bin/"+filepath.Base(names[0]), "--tag", image, image)
}
