package translation

import "strings"

// These tables are the subset of CLDR's aliases, likely subtags, parent locales and language matching that is needed to
// choose between translations. The browser client's tags.js is generated from them, so each entry makes its bundles
// larger. Below, a "writing" is a language code followed by a script code, such as "zhhant".
var (
	// aliases maps outdated or alternative language codes to the codes that replace them.
	aliases = map[string]string{"in": "id", "iw": "he", "ji": "yi", "mo": "ro", "no": "nb", "sh": "sr", "tl": "fil"}

	// scripts maps a language, or a language followed by a region, to its usual script. The default is Latin.
	scripts = invert(map[string]string{
		"arab": "ar azir ckb fa kkcn ks papk ps sd ug ur uzaf",
		"cyrl": "ba be bg ce cv kk ky mk mn os ru sr tg tt uk",
		"deva": "hi kok mai mr ne sa",
		"hans": "yuecn zh",
		"hant": "yue zhhk zhmo zhtw",
		"hebr": "he iw ji yi",
		"armn": "hy", "beng": "as bn", "ethi": "am ti", "geor": "ka", "grek": "el", "gujr": "gu", "guru": "pa",
		"jpan": "ja", "khmr": "km", "knda": "kn", "kore": "ko", "laoo": "lo", "latn": "srme", "mlym": "ml",
		"mong": "mncn", "mymr": "my", "orya": "or", "sinh": "si", "taml": "ta", "telu": "te", "thaa": "dv", "thai": "th",
		"tibt": "bo dz",
	})

	// regions gives the usual region of a language that is used in several regions. A key is a language code,
	// optionally followed by a script code. For a language that is not listed, the usual region has the same code as
	// the language, as in fr-FR.
	regions = map[string]string{
		"af": "za", "ar": "eg", "bn": "bd", "ca": "es", "da": "dk", "el": "gr", "en": "us", "fa": "ir", "ga": "ie",
		"ha": "ng", "ko": "kr", "ms": "my", "nb": "no", "ne": "np", "pt": "br", "qu": "pe", "sq": "al", "sr": "rs",
		"se": "no", "sv": "se", "sw": "tz", "ta": "in", "ti": "et", "ur": "pk", "yo": "ng", "zh": "cn", "zhhant": "tw",
	}

	// varieties splits the regions that use a writing (a language and a script) into two groups: the listed regions,
	// and all others. For English, these are the regions with American and with British usage. The group that does not
	// contain the language's usual region is called the second variety.
	varieties = map[string]string{
		"ararab": "dz eh ly ma mr tn",
		"enlatn": "as ca gu mh mp ph pr um us vi",
		"eslatn": "419 ar bo br bz ca cl co cr cu do ec gt hn mx ni pa pe pr py sv us uy ve",
		"ptlatn": "419 ar br ca mx py us uy",
		"zhhant": "hk mo",
	}

	// parents lists, for a language and script, at most two regions whose translation suits every region of the second
	// variety (see varieties). For example, en-GB suits Australia. The preferred region comes last.
	parents = map[string]string{"enlatn": "gb 001", "eslatn": "419", "ptlatn": "pt", "zhhant": "hk"}

	// related maps a language and script to another one that the same people can also read, such as Serbian in Cyrillic
	// to Serbian in Latin script.
	related = map[string]string{"nnlatn": "nblatn", "srcyrl": "srlatn", "srlatn": "srcyrl"}
)

// invert turns a map of space-separated lists around, so that each word in a list maps to the list's key.
func invert(lists map[string]string) map[string]string {
	keys := map[string]string{}
	for key, list := range lists {
		for word := range strings.FieldsSeq(list) {
			keys[word] = key
		}
	}

	return keys
}
