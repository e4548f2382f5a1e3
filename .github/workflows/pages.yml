# Publishes the manual. In the repository's settings, first choose GitHub Actions as the source of Pages.
name: pages
on:
  push:
    branches: [main]
    paths: ["docs/**", "site/**", web/brand.css, web/favicon.svg, CHANGELOG.md]
  workflow_dispatch:
permissions:
  contents: read
  pages: write
  id-token: write
concurrency:
  group: pages
jobs:
  publish:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with: {node-version: 26}
      - uses: actions/configure-pages@v6
        id: pages
      - run: make site
        env:
          SITE_BASE: ${{ steps.pages.outputs.base_path }}/
          SITE_REPOSITORY: ${{ github.server_url }}/${{ github.repository }}/blob/${{ github.sha }}
      - uses: actions/upload-pages-artifact@v5
        with: {path: site/dist}
      - uses: actions/deploy-pages@v5
        id: deployment
