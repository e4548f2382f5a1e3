package gatewaytest

import "regexp"

// CodeBlocks returns a page's fenced blocks in a language, such as sh.
func CodeBlocks(markdown, language string) (list []string) {
	for _, m := range regexp.MustCompile("(?ms)^```"+language+"\n(.*?)^```$").FindAllStringSubmatch(markdown, -1) {
		list = append(list, m[1])
	}
	return list
}
