// Turns the OpenAPI description into pages of the site: an overview, a page for each tag, the errors and the schemas.
// They are ordinary pages, so they get the site's header, themes and search.
import { slug } from 'github-slugger';
import { parse } from 'yaml';
import { Schemas } from './api-schemas.js';

/** @import { Node } from './api-schemas.js' */
/** @typedef {Node & {method: string, path: string}} Operation */

const METHODS = ['get', 'post', 'put', 'patch', 'delete'];

/** @type {Record<string, string>} */
const PARAMETER_HEADINGS = { path: 'Path', query: 'Query', header: 'Headers', cookie: 'Cookies' };

/** @type {Record<string, string>} */
const CREDENTIALS = {
  apiKey: 'API key',
  jwt: 'JWT',
  session: 'session cookie',
  emailEventsSecret: "email provider's secret",
  tokenInUrl: 'token in the URL',
  ticketInUrl: 'ticket in the URL',
  subprotocol: 'WebSocket subprotocol',
};

/** @param {(string | false | undefined)[]} blocks */
const join = (blocks) => blocks.filter(Boolean).join('\n\n');

/** @param {string} text */
const label = (text) => `<p class="api-label">${text}</p>`;

/** @param {string} summary @param {(string | undefined)[]} blocks */
const folded = (summary, blocks) => blocks.length > 0 && join([`<details class="api-more"><summary>${summary}</summary>`, ...blocks, '</details>']);

/** Returns "Bad request" for "BadRequest". @param {string} name */
const inWords = (name) => name.replace(/(?<=[a-z])[A-Z]+/g, (word) => ` ${word.length > 1 ? word : word.toLowerCase()}`);

export class ApiReference {
  #api;
  #schemas;
  #operations;

  /** @param {string} description the text of openapi.yaml, whose links are relative to the site's root */
  constructor(description) {
    this.#api = parse(description);
    this.#schemas = new Schemas(this.#api);

    /** @type {[string, Node][]} */
    const items = [...Object.entries(this.#api.paths), ...Object.entries(this.#api.webhooks)];

    this.#operations = items.flatMap(([path, item]) => Object.keys(item).filter((name) => METHODS.includes(name)).map((method) => {
      const parameters = [...item.parameters ?? [], ...item[method].parameters ?? []];

      return /** @type {Operation} */ ({ ...item[method], method, path, parameters });
    }));
  }

  /** Returns the text of each page, by its path. */
  pages() {
    /** @type {Record<string, string>} */
    const pages = { 'api.md': this.#overview(), 'api/errors.md': this.#errors(), 'api/schemas.md': this.#schemas.page() };

    for (const tag of this.#api.tags) pages[`api/${slug(tag.name)}.md`] = this.#tagPage(tag);

    return Object.entries(pages).map(([path, text]) => [path, `---\npageClass: api\noutline: 2\n---\n\n${this.#withSiteAnchors(text)}\n`]);
  }

  sidebar() {
    /** @type {{name: string, tags: string[]}[]} */
    const groups = this.#api['x-tagGroups'];
    const general = [{ text: 'Overview', link: '/api' }, { text: 'Errors', link: '/api/errors' }, { text: 'Schemas', link: '/api/schemas' }];

    return [
      { text: 'HTTP API', items: general },
      ...groups.map(({ name, tags }) => ({ text: name, items: tags.map((text) => ({ text, link: `/api/${slug(text)}` })) })),
    ];
  }

  /** Replaces the anchors that OpenAPI viewers use. @param {string} text */
  #withSiteAnchors(text) {
    return text
      .replace(/\]\(#section\/(?:[^)]*\/)?([^)/]+)\)/g, (_, heading) => `](/api.md#${slug(heading)})`)
      .replace(/\]\(#tag\/([^)/]+)\/operation\/(\w+)\)/g, (_, tag, id) => `](/api/${slug(tag)}.md#${id})`);
  }

  #overview() {
    /** @type {[string, Node][]} */
    const schemes = Object.entries(this.#api.components.securitySchemes);
    const [introduction, ...sections] = this.#api.info.description.replace(/^#/gm, '##').split(/^(?=## )/m);

    return join([
      '# HTTP API',
      introduction,
      'These pages are made from <a href="openapi.yaml" download>the OpenAPI description</a>. To [generate a client](/other-languages.md#generate-a-client), use <a href="openapi-portable.yaml" download>its portable form</a>.',
      '## Run the examples',
      'The curl examples use these variables, here with the values of the [quickstart](/getting-started.md). Replace the IDs in an example with your own.',
      '```sh\nexport HERALD=http://127.0.0.1:3000\nexport API_KEY=0123456789abcdef\n```',
      'The routes for browsers and apps need [a JWT for the user](/login.md) in `USER_TOKEN`.',
      ...sections,
      '## Credentials',
      ...schemes.flatMap(([name, scheme]) => [`### ${(CREDENTIALS[name] ?? name).replace(/^./, (first) => first.toUpperCase())}`, scheme.description]),
    ]);
  }

  #errors() {
    /** @type {[string, Node][]} */
    const shared = Object.entries(this.#api.components.responses);
    const errors = shared.filter(([, response]) => response.content?.['application/problem+json']);

    return join([
      '# Errors',
      'Every error has a [problem](/api/schemas.md#Problem) as its body. Each operation lists the statuses that it can return.',
      ...errors.flatMap(([name, response]) => [`## ${inWords(name)} {#${name}}`, response['x-summary'], response.description, examples(response), this.#headers(response)]),
    ]);
  }

  /** @param {Node} tag */
  #tagPage(tag) {
    const operations = this.#operations.filter((operation) => operation.tags.includes(tag.name));

    return join([`# ${tag.name}`, tag.description, ...operations.map((operation) => this.#operation(operation))]);
  }

  /** @param {Operation} operation */
  #operation(operation) {
    const body = operation.requestBody && this.#schemas.resolve(operation.requestBody);

    return join([
      `## ${operation.summary} {#${operation.operationId}}`,
      `<p class="api-route" v-pre><b>${operation.method.toUpperCase()}</b> <code>${operation.path}</code></p>`,
      operation.path.startsWith('/') && this.#curl(operation, body),
      operation.description,
      credentials(operation.security ?? []),
      ...this.#parameters(operation.parameters),
      body && join([label('Request body'), body.description, examples(body), this.#fields(body)]),
      ...this.#responses(operation.responses),
    ]);
  }

  /** Returns a request with the first example of the body and of each required parameter. @param {Operation} operation @param {Node} [body] */
  #curl({ method, path, parameters, responses, security = [] }, body) {
    const required = parameters.map((/** @type {Node} */ p) => this.#schemas.resolve(p)).filter((/** @type {Node} */ p) => p.required);
    const valueOf = (/** @type {Node} */ p) => p.example ?? Object.values(p.examples ?? {})[0]?.value ?? `<${p.name}>`;

    const query = required.filter((/** @type {Node} */ p) => p.in === 'query').map((/** @type {Node} */ p) => `${p.name}=${valueOf(p)}`).join('&');
    const target = path.replace(/\{(\w+)\}/g, (_, name) => valueOf(required.find((/** @type {Node} */ p) => p.name === name)));
    const lines = [`curl ${method === 'get' ? '' : `-X ${method.toUpperCase()} `}"$HERALD${target}${query && `?${query}`}"`];

    const schemes = security.flatMap(Object.keys);
    if (schemes.includes('apiKey')) lines.push('-H "Authorization: Bearer $API_KEY"');
    else if (schemes.includes('jwt')) lines.push('-H "Authorization: Bearer $USER_TOKEN"');

    // A WebSocket, or a link from an email, can't be tried with curl.
    const needsMore = schemes.length > 0 ? lines.length === 1 : parameters.length > 0;
    if (needsMore || '101' in responses) return false;

    const example = Object.values(body?.content?.['application/json']?.examples ?? {})[0];
    if (example) lines.push("-H 'Content-Type: application/json'", `-d '${JSON.stringify(example.value).replace(/'/g, "'\\''")}'`);

    return `\`\`\`sh\n${example?.summary ? `# ${example.summary}\n` : ''}${lines.join(' \\\n  ')}\n\`\`\``;
  }

  /** @param {Node[]} list */
  #parameters(list) {
    const parameters = list.map((parameter) => this.#schemas.resolve(parameter));

    return Object.entries(PARAMETER_HEADINGS).flatMap(([place, heading]) => {
      const fields = parameters.filter((p) => p.in === place).map((p) => this.#schemas.field(p.name, p.schema, p.required, p.description));

      if (fields.length === 0) return [];

      return place === 'header' ? [label(heading), folded(parameters.filter((p) => p.in === place).map((p) => p.name).join(', '), fields)] : [label(heading), ...fields];
    });
  }

  /** @param {Record<string, Node>} responses */
  #responses(responses) {
    const blocks = [];
    const errors = [];

    for (const [status, given] of Object.entries(responses)) {
      const response = this.#schemas.resolve(given);
      const name = status === 'default' ? 'Other' : status;

      if (given.$ref && response.content?.['application/problem+json']) {
        const shared = given.$ref.split('/').pop();
        const link = `[${status === 'default' ? '' : `${status} `}${inWords(shared)}](/api/errors.md#${shared})`;

        errors.push(`- ${[link, given.description?.trim().replace(/\n/g, '\n  ')].filter(Boolean).join(': ')}`);
        continue;
      }

      blocks.push(label(`Response ${name}`), response['x-summary'], response.description, examples(response), this.#fields(response));
      blocks.push(this.#headers(response));
    }

    return errors.length > 0 ? [...blocks, label('Errors'), '<div class="api-errors">', errors.join('\n'), '</div>'] : blocks;
  }

  /** @param {Node} response */
  #headers(response) {
    /** @type {[string, Node][]} */
    const headers = Object.entries(response.headers ?? {});

    return folded('Response headers', headers.map(([name, header]) => {
      const { schema, description } = this.#schemas.resolve(header);

      return this.#schemas.field(name, schema, false, description);
    }));
  }

  /** @param {Node} message a request's body or a response */
  #fields(message) {
    const schema = Object.values(message.content ?? {})[0]?.schema;

    return schema && this.#schemas.members(schema);
  }
}

/** @param {Record<string, string[]>[]} security */
function credentials(security) {
  /** @type {Map<string, string[]>} */
  const scopesOf = new Map();
  for (const [name, scopes] of security.flatMap(Object.entries)) {
    scopesOf.set(name, [...scopesOf.get(name) ?? [], scopes.map((/** @type {string} */ scope) => `\`${scope}\``).join(' and ')].filter(Boolean));
  }

  /** @type {Map<string, string[]>} */
  const namesOf = new Map();
  for (const [name, scopes] of scopesOf) {
    const needs = scopes.length > 0 ? `, with the scope ${scopes.join(' or ')}` : '';
    namesOf.set(needs, [...namesOf.get(needs) ?? [], CREDENTIALS[name] ?? name]);
  }

  const choices = [...namesOf].map(([needs, names]) => names.join(' or ') + needs);

  return choices.length > 0 && `[Credentials](/api.md#credentials): ${choices.join('; or ')}.`;
}

/** Returns the first example as a block of code, and the others folded. @param {Node} message */
function examples(message) {
  const [type, content] = Object.entries(message.content ?? {})[0] ?? [];

  /** @type {Node[]} */
  const all = Object.values(content?.examples ?? {});
  const code = (/** @type {Node} */ { value }) => (type?.endsWith('json') ? `\`\`\`json\n${JSON.stringify(value, null, 2)}\n\`\`\`` : `\`\`\`text\n${value}\n\`\`\``);

  const [first, ...rest] = all.filter((example) => example.value !== undefined);

  // Some examples differ only in their parameters.
  const others = rest.filter((example) => code(example) !== code(first));

  return first && join([code(first), folded('More examples', others.flatMap((example) => [example.summary, code(example)]))]);
}
