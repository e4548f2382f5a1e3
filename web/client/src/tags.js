// Generated from internal/notify/translation: go test ./internal/notify/translation -run Generated -update

// The steps of nearness and the ranks, which tags.go explains.
export const OTHER_VARIANT = 1;
export const OTHER_REGION = 2;
export const PARENT_REGION = 3;
export const USUAL_REGION = 5;
export const LONGER_FORM = 6;
export const NO_REGION = 7;
export const SAME_VARIETY = 7;
export const READERS_OWN = 14;
export const RELATED_RANK = 1;
export const STEP_SIZE = 100;
export const RANK_LIMIT = 10000;

/** @type {Record<string, string>} */
export const aliases = {tl: 'fil', iw: 'he', in: 'id', no: 'nb', mo: 'ro', sh: 'sr', ji: 'yi'};

/** @type {Record<string, string>} */
export const scripts = {ar: 'arab', azir: 'arab', ckb: 'arab', fa: 'arab', kkcn: 'arab', ks: 'arab', papk: 'arab', ps: 'arab', sd: 'arab', ug: 'arab', ur: 'arab', uzaf: 'arab', hy: 'armn', as: 'beng', bn: 'beng', ba: 'cyrl', be: 'cyrl', bg: 'cyrl', ce: 'cyrl', cv: 'cyrl', kk: 'cyrl', ky: 'cyrl', mk: 'cyrl', mn: 'cyrl', os: 'cyrl', ru: 'cyrl', sr: 'cyrl', tg: 'cyrl', tt: 'cyrl', uk: 'cyrl', hi: 'deva', kok: 'deva', mai: 'deva', mr: 'deva', ne: 'deva', sa: 'deva', am: 'ethi', ti: 'ethi', ka: 'geor', el: 'grek', gu: 'gujr', pa: 'guru', yuecn: 'hans', zh: 'hans', yue: 'hant', zhhk: 'hant', zhmo: 'hant', zhtw: 'hant', he: 'hebr', iw: 'hebr', ji: 'hebr', yi: 'hebr', ja: 'jpan', km: 'khmr', kn: 'knda', ko: 'kore', lo: 'laoo', srme: 'latn', ml: 'mlym', mncn: 'mong', my: 'mymr', or: 'orya', si: 'sinh', ta: 'taml', te: 'telu', dv: 'thaa', th: 'thai', bo: 'tibt', dz: 'tibt'};

/** @type {Record<string, string>} */
export const regions = {sq: 'al', bn: 'bd', pt: 'br', zh: 'cn', da: 'dk', ar: 'eg', ca: 'es', ti: 'et', el: 'gr', ga: 'ie', ta: 'in', fa: 'ir', ko: 'kr', ms: 'my', ha: 'ng', yo: 'ng', nb: 'no', se: 'no', ne: 'np', qu: 'pe', ur: 'pk', sr: 'rs', sv: 'se', zhhant: 'tw', sw: 'tz', en: 'us', af: 'za'};

/** @type {Record<string, string>} */
export const varieties = {eslatn: '419 ar bo br bz ca cl co cr cu do ec gt hn mx ni pa pe pr py sv us uy ve', ptlatn: '419 ar br ca mx py us uy', enlatn: 'as ca gu mh mp ph pr um us vi', ararab: 'dz eh ly ma mr tn', zhhant: 'hk mo'};

/** @type {Record<string, string>} */
export const parents = {eslatn: '419', enlatn: 'gb 001', zhhant: 'hk', ptlatn: 'pt'};

/** @type {Record<string, string>} */
export const related = {nnlatn: 'nblatn', srlatn: 'srcyrl', srcyrl: 'srlatn'};
