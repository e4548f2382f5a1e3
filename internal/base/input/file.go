package input

import (
	"fmt"
	"io"
	"os"
)

// maxFile is the maximum size of a file that a setting names, in bytes.
const maxFile = 1 << 20

// ReadFile is os.ReadFile for a file that a setting names. It fails if the file is larger than 1 MiB. The file may be a
// pipe.
func ReadFile(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()

	info, err := f.Stat()
	if err == nil && info.IsDir() {
		return nil, fmt.Errorf("%s is a directory: name a file in it", path)
	}

	content, err := io.ReadAll(io.LimitReader(f, maxFile+1))
	if len(content) > maxFile {
		return nil, fmt.Errorf("%s is larger than %d MiB", path, maxFile>>20)
	}

	return content, err
}
