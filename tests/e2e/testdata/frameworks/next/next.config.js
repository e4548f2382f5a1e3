export default {
  output: 'export',
  turbopack: {root: '/'}, // the packages are links that lead out of the project
  experimental: {cpus: 1, agentUpgrade: false}, // by default a build looks up advisories on the web
};
