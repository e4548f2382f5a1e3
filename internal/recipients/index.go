package recipients

import (
	"bytes"
	"maps"
	"slices"
	"strings"
)

// A large record has an index of its patterns, with which index.lua reads only a few short parts of it. The
// index is a trie, cut into paths. At each fork a path follows the branch with the most patterns, so a lookup
// among 200 patterns visits at most 8 paths. A whole kind is a prefix that ends in endOfKind.
//
// The index is the length of the first path as a wide number, then the paths. A path is:
//
//	1 byte    the length of its text
//	1 byte    the number of verdicts
//	1 byte    the verdict for a kind that has the whole text
//	text
//	verdicts  for a kind that has 0, 1, … bytes of the text; the last also stands for all that follow
//	forks     each is forkByte, the length of the text before it, the branch's first byte, and the position
//	          in the index and length of the path that follows that byte, as wide numbers
//
// A verdict is +, - or ?. A wide number is two digits of base wideBase. All numbers and digits have numberShift
// added, so that no \1 appears: release 0.3.0 searches the whole record for patterns that begin with it.
const (
	endOfKind   = "\xff" // not in UTF-8
	forkByte    = 6
	forkBytes   = 7 // the size of a fork
	numberShift = 8
	wideBase    = 256 - numberShift
)

// indexOf returns the index of Document.inboxPatterns.
func indexOf(patterns map[string]bool) []byte {
	x := indexer{verdicts: map[string]byte{}, index: make([]byte, 2)}
	for pattern, on := range patterns {
		prefix, open := strings.CutSuffix(pattern, "*")
		if !open {
			prefix += endOfKind
		}
		x.verdicts[prefix] = verdictOf(on)
	}
	_, length := x.add(slices.Sorted(maps.Keys(x.verdicts)), 0, '?')
	copy(x.index, wide(length))
	return x.index
}

func verdictOf(on bool) byte {
	if on {
		return '+'
	}
	return '-'
}

func wide(n int) []byte {
	return []byte{byte(n/wideBase + numberShift), byte(n%wideBase + numberShift)}
}

type indexer struct {
	verdicts map[string]byte // by prefix
	index    []byte
}

// add appends the paths of sorted prefixes that share their first depth bytes, and returns where the first
// path is. verdict is that of the shorter prefixes.
func (x *indexer) add(prefixes []string, depth int, verdict byte) (position, length int) {
	slot := len(x.index)
	var text, verdicts []byte
	type fork struct {
		before   int
		prefixes []string
		verdict  byte
	}
	var forks []fork
	for at := depth; ; at++ {
		if len(prefixes) > 0 && len(prefixes[0]) == at {
			verdict, prefixes = x.verdicts[prefixes[0]], prefixes[1:]
		}
		if verdicts = append(verdicts, verdict); len(prefixes) == 0 {
			break
		}
		var most []string
		for len(prefixes) > 0 {
			n := 1
			for n < len(prefixes) && prefixes[n][at] == prefixes[0][at] {
				n++
			}
			branch := prefixes[:n]
			if prefixes = prefixes[n:]; len(branch) > len(most) {
				most, branch = branch, most
			}
			if branch != nil {
				forks = append(forks, fork{len(text), branch, verdict})
			}
		}
		text, prefixes = append(text, most[0][at]), most
	}
	n := max(1, len(text))
	for n > 1 && verdicts[n-1] == verdicts[n-2] {
		n--
	}
	path := bytes.Join([][]byte{{byte(len(text) + numberShift), byte(n + numberShift), verdict}, text, verdicts[:n]}, nil)
	x.index = append(x.index, make([]byte, len(path)+forkBytes*len(forks))...)
	for _, f := range forks {
		position, length := x.add(f.prefixes, depth+f.before+1, f.verdict)
		path = append(path, forkByte, byte(f.before+numberShift), f.prefixes[0][depth+f.before])
		path = append(append(path, wide(position)...), wide(length)...)
	}
	return slot, copy(x.index[slot:], path)
}
