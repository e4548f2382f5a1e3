package body

import (
	"cmp"
	"fmt"
	"html"
	"regexp"
	"strconv"
	"strings"

	"herald/internal/delivery/display"
)

// image has the size that the page gives it, in pixels. A side is 0 if it is unknown.
type image struct {
	src           string
	width, height int
}

// In pixels.
const (
	columnWidth  = 510 // of the default template's text
	fontSize     = 15
	emojiWidth   = 20 // of an image that stands for a character
	maxIconSize  = 64
	previewWidth = 64 // of the images in a link's preview
)

// iconClass matches the classes with which a page's style sheet makes an image small, whatever its attributes say.
var iconClass = regexp.MustCompile(`(?i)emoji|emoticon|smil(ey|ie)|avatar|(^|[\s_-])(fav)?icon($|[\s_-])`)

func (p *parser) addImage(s *state, a attributes) {
	if width, ok := a.number("width"); ok && width <= 1 { // it only tracks the reader
		return
	}

	img := sizeOf(a, s.maxWidth)

	img.src = p.resolve(a["src"], &p.image)
	if img.src == "" {
		p.addMedia(s, "#", a["alt"])
		return
	}

	line := p.openLine(s)
	line.runs = append(line.runs, run{format{href: s.href}, []byte(display.OneLine(a["alt"], maxLabel)), &img})
}

// sizeOf returns the size that an image declares. A style wins over the attributes, which then give only its shape.
// maxWidth is that of the elements around it, or 0.
func sizeOf(a attributes, maxWidth int) image {
	img := image{width: pixels(a["width"], columnWidth), height: pixels(a["height"], 0)}

	if width := a.length("width"); width > 0 {
		img = image{width: width}
	} else if height := a.length("height"); height > 0 {
		img = img.withHeight(height)
	}

	if limit := a.length("max-height"); limit > 0 && (img.height > limit || (img == image{})) {
		img = img.withHeight(limit)
	}

	isSmall := img != image{} && max(img.width, img.height) <= maxIconSize
	if iconClass.MatchString(a["class"]) && (!isSmall || strings.Contains(a["class"], "emoji")) {
		return image{width: emojiWidth}
	}

	for _, limit := range []int{maxWidth, a.length("max-width")} {
		if limit > 0 && limit < cmp.Or(img.width, img.height, columnWidth) {
			img = image{width: limit}
		}
	}

	return img
}

func (img image) withHeight(height int) image {
	if img.width > 0 && img.height > 0 {
		return image{width: max(1, img.width*height/img.height), height: height}
	}

	return image{height: height}
}

// length returns a size in an element's style, in pixels, or 0.
func (a attributes) length(property string) (size int) {
	whole := 0 // a percentage of a height depends on the page
	if strings.HasSuffix(property, "width") {
		whole = columnWidth
	}

	for name, value := range declarations(strings.ToLower(a["style"])) {
		if name == property {
			size = pixels(value, whole)
		}
	}

	return size
}

// pixels converts a CSS length, of which whole is 100%. It returns 0 for anything else, such as auto.
func pixels(length string, whole int) int {
	length = strings.TrimSpace(length)
	number := strings.TrimRight(length, "abcdefghijklmnopqrstuvwxyz%")

	value, err := strconv.ParseFloat(number, 64)
	if err != nil || value < 0 || value > 1e5 {
		return 0
	}

	if length[len(number):] == "%" {
		return int(value * float64(whole) / 100)
	}

	return int(value*pixelsPer[length[len(number):]] + 0.5)
}

var pixelsPer = map[string]float64{"": 1, "px": 1, "em": fontSize, "rem": fontSize, "pt": 96.0 / 72, "in": 96, "cm": 96 / 2.54}

// image writes only one side of an image, so that it keeps its shape when it shrinks. Classic Outlook reads only the
// attributes, and the other programs let the style win. alone says that nothing else is in its paragraph.
func (w *htmlWriter) image(r run, alone bool) {
	size, style := "", ""

	switch img := r.image; {
	case img.width > 0:
		size = fmt.Sprintf(` width="%d"`, min(img.width, columnWidth))
	case img.height > 0:
		size = fmt.Sprintf(` height="%d"`, min(img.height, columnWidth))
		style = fmt.Sprintf("height:auto;max-height:%dpx;", img.height)
	case alone: // probably a screenshot, which Outlook would show at its full size
		size = fmt.Sprintf(` width="%d"`, columnWidth)
		style = "width:auto;"
	}

	fmt.Fprintf(w, `<img src="%s" alt="%s"%s style="%smax-width:100%%;vertical-align:middle">`,
		html.EscapeString(r.image.src), html.EscapeString(string(r.text)), size, style)
}
