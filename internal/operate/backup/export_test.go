package backup

var IsData = isData
