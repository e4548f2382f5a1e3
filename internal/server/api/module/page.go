package module

// Page is a result of a Handler that is sent as HTML. It may have inline styles and forms that post to the
// gateway, but can load nothing except images, if it asks for that.
type Page struct {
	Status   int
	HTML     string
	Images   bool   // from any host, because a logo's URL may redirect
	Location string // for a status that redirects
}
