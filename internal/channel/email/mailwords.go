package email

import "golang.org/x/text/feature/plural"

// mailWords are the texts of an e-mail's headline and footer. # stands for the labels of kinds, or for a number.
type mailWords struct {
	settings, earlier     string
	readMore              string // after a body that is cut
	viewMedia             string // in place of an image or video that an e-mail cannot show
	quote                 string // around a label
	turnedOn, turnedOnFor string
	locked, lockedFor     string
	notifications         forms                    // counts a folded row, or a digest that cannot be turned off
	schedules             map[string]scheduleWords // by Letter.Schedule
}

// scheduleWords describe a reader's digest. The reason follows another sentence, so it has its own leading space.
type scheduleWords struct{ headline, reason string }

// mailWordsOf has an entry for each of languages. All but English are model-translated.
var mailWordsOf = map[string]*mailWords{
	"en": {
		settings:      "Notification settings",
		earlier:       "Earlier",
		readMore:      "Read the rest",
		viewMedia:     "View attachment",
		quote:         "“#”",
		turnedOn:      "You are receiving this because e-mail is turned on in your notification settings.",
		turnedOnFor:   "You are receiving this because e-mail is turned on for #.",
		locked:        "E-mails of this kind are always sent, and cannot be turned off.",
		lockedFor:     "E-mails about # are always sent, and cannot be turned off.",
		notifications: forms{plural.Other: "# notifications"},
		schedules: map[string]scheduleWords{
			"daily":  {"Your daily digest", " Your settings collect these e-mails in a daily digest."},
			"weekly": {"Your weekly digest", " Your settings collect these e-mails in a weekly digest."},
		},
	},
	"de": {
		settings:      "Benachrichtigungen einstellen",
		earlier:       "Davor",
		readMore:      "Weiterlesen",
		viewMedia:     "Anhang ansehen",
		quote:         "„#“",
		turnedOn:      "Sie erhalten diese E-Mail, weil E-Mails in Ihren Einstellungen eingeschaltet sind.",
		turnedOnFor:   "Sie erhalten diese E-Mail, weil E-Mails für # eingeschaltet sind.",
		locked:        "E-Mails dieser Art werden immer gesendet und lassen sich nicht ausschalten.",
		lockedFor:     "E-Mails zu # werden immer gesendet und lassen sich nicht ausschalten.",
		notifications: forms{plural.Other: "# Benachrichtigungen"},
		schedules: map[string]scheduleWords{
			"daily":  {"Ihre tägliche Übersicht", " Laut Ihren Einstellungen kommen sie als tägliche Übersicht."},
			"weekly": {"Ihre wöchentliche Übersicht", " Laut Ihren Einstellungen kommen sie als wöchentliche Übersicht."},
		},
	},
	"fr": {
		settings:      "Paramètres de notification",
		earlier:       "Plus tôt",
		readMore:      "Lire la suite",
		viewMedia:     "Voir la pièce jointe",
		quote:         "«\u00a0#\u00a0»",
		turnedOn:      "Vous recevez cet e-mail parce que les e-mails sont activés dans vos paramètres de notification.",
		turnedOnFor:   "Vous recevez cet e-mail parce que les e-mails sont activés pour #.",
		locked:        "Les e-mails de ce type sont toujours envoyés et ne peuvent pas être désactivés.",
		lockedFor:     "Les e-mails concernant # sont toujours envoyés et ne peuvent pas être désactivés.",
		notifications: forms{plural.Other: "# notifications"},
		schedules: map[string]scheduleWords{
			"daily":  {"Votre résumé quotidien", " Vos paramètres les regroupent dans un résumé quotidien."},
			"weekly": {"Votre résumé hebdomadaire", " Vos paramètres les regroupent dans un résumé hebdomadaire."},
		},
	},
	"es": {
		settings:      "Ajustes de notificaciones",
		earlier:       "Antes",
		readMore:      "Leer el resto",
		viewMedia:     "Ver adjunto",
		quote:         "«#»",
		turnedOn:      "Recibes este correo porque el correo está activado en tus ajustes de notificaciones.",
		turnedOnFor:   "Recibes este correo porque el correo está activado para #.",
		locked:        "Los correos de este tipo se envían siempre y no se pueden desactivar.",
		lockedFor:     "Los correos sobre # se envían siempre y no se pueden desactivar.",
		notifications: forms{plural.Other: "# notificaciones"},
		schedules: map[string]scheduleWords{
			"daily":  {"Tu resumen diario", " Tus ajustes reúnen estos correos en un resumen diario."},
			"weekly": {"Tu resumen semanal", " Tus ajustes reúnen estos correos en un resumen semanal."},
		},
	},
	"pt": {
		settings:      "Configurações de notificação",
		earlier:       "Antes",
		readMore:      "Ler o restante",
		viewMedia:     "Ver anexo",
		quote:         "“#”",
		turnedOn:      "Você está recebendo este e-mail porque o e-mail está ativado nas suas configurações de notificação.",
		turnedOnFor:   "Você está recebendo este e-mail porque o e-mail está ativado para #.",
		locked:        "E-mails deste tipo são sempre enviados e não podem ser desativados.",
		lockedFor:     "E-mails sobre # são sempre enviados e não podem ser desativados.",
		notifications: forms{plural.Other: "# notificações"},
		schedules: map[string]scheduleWords{
			"daily":  {"Seu resumo diário", " Suas configurações reúnem estes e-mails em um resumo diário."},
			"weekly": {"Seu resumo semanal", " Suas configurações reúnem estes e-mails em um resumo semanal."},
		},
	},
	"ja": {
		settings:      "通知設定",
		earlier:       "これより前",
		readMore:      "続きを読む",
		viewMedia:     "添付ファイルを表示",
		quote:         "「#」",
		turnedOn:      "通知設定でメールがオンになっているため、お送りしています。",
		turnedOnFor:   "#のメールがオンになっているため、お送りしています。",
		locked:        "この種類のメールは常に送信され、オフにできません。",
		lockedFor:     "#のメールは常に送信され、オフにできません。",
		notifications: forms{plural.Other: "#件の通知"},
		schedules: map[string]scheduleWords{
			"daily":  {"毎日のまとめメール", "設定により、1日1回のまとめメールでお届けします。"},
			"weekly": {"毎週のまとめメール", "設定により、週1回のまとめメールでお届けします。"},
		},
	},
	"zh": {
		settings:      "通知设置",
		earlier:       "更早",
		readMore:      "阅读全文",
		viewMedia:     "查看附件",
		quote:         "“#”",
		turnedOn:      "您收到这封邮件是因为您的通知设置已开启邮件。",
		turnedOnFor:   "您收到这封邮件是因为#的邮件已开启。",
		locked:        "此类邮件始终会发送，无法关闭。",
		lockedFor:     "有关#的邮件始终会发送，无法关闭。",
		notifications: forms{plural.Other: "#条通知"},
		schedules: map[string]scheduleWords{
			"daily":  {"您的每日摘要", "根据您的设置，这些邮件会合并为每日摘要。"},
			"weekly": {"您的每周摘要", "根据您的设置，这些邮件会合并为每周摘要。"},
		},
	},
	"zh-Hant": {
		settings:      "通知設定",
		earlier:       "較早",
		readMore:      "閱讀全文",
		viewMedia:     "查看附件",
		quote:         "「#」",
		turnedOn:      "您收到這封電子郵件是因為您的通知設定已開啟電子郵件。",
		turnedOnFor:   "您收到這封電子郵件是因為#的電子郵件已開啟。",
		locked:        "此類電子郵件一律會寄送，無法關閉。",
		lockedFor:     "有關#的電子郵件一律會寄送，無法關閉。",
		notifications: forms{plural.Other: "#則通知"},
		schedules: map[string]scheduleWords{
			"daily":  {"您的每日摘要", "依照您的設定，這些電子郵件會合併為每日摘要。"},
			"weekly": {"您的每週摘要", "依照您的設定，這些電子郵件會合併為每週摘要。"},
		},
	},
	"ar": {
		settings:      "إعدادات الإشعارات",
		earlier:       "قبل ذلك",
		readMore:      "قراءة البقية",
		viewMedia:     "عرض المرفق",
		quote:         "«#»",
		turnedOn:      "وصلك هذا البريد الإلكتروني لأنه مفعّل في إعدادات إشعاراتك.",
		turnedOnFor:   "وصلك هذا البريد الإلكتروني لأنه مفعّل لإشعارات #.",
		locked:        "يُرسل البريد الإلكتروني من هذا النوع دائمًا ولا يمكن إيقافه.",
		lockedFor:     "يُرسل البريد الإلكتروني عن # دائمًا ولا يمكن إيقافه.",
		notifications: forms{plural.Two: "إشعاران", plural.Few: "# إشعارات", plural.Many: "# إشعارًا", plural.Other: "# إشعار"},
		schedules: map[string]scheduleWords{
			"daily":  {"ملخصك اليومي", " تجمع إعداداتك هذا البريد الإلكتروني في ملخص يومي."},
			"weekly": {"ملخصك الأسبوعي", " تجمع إعداداتك هذا البريد الإلكتروني في ملخص أسبوعي."},
		},
	},
}
