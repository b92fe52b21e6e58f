# Publishes this repository's book on GitHub Pages after every push to `main`.
# In the repository's settings, under Pages, set the source to "GitHub Actions".
# A handout's site doesn't run any reference solutions. The full workbook's site includes them in compiled form and
# describes their designs, so it's only published if you set PUBLISH_REFERENCES to true.
name: Book
on:
  push:
    branches: [main]
  workflow_dispatch:
permissions:
  contents: read
  pages: read
concurrency: pages
env:
  PUBLISH_REFERENCES: false
jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - name: Check that this is a handout
        run: |
          [ -f solutions/README.md ] || [ "$PUBLISH_REFERENCES" = true ] || { echo "This is the full workbook. Publish a handout, or set PUBLISH_REFERENCES."; exit 1; }
      - run: rustup toolchain install && rustup target add wasm32-unknown-unknown
      - id: pages
        uses: actions/configure-pages@v6
      - run: cargo lab site "$RUNNER_TEMP/site"
        env:
          MDBOOK_OUTPUT__HTML__GIT_REPOSITORY_URL: ${{ github.server_url }}/${{ github.repository }}
          MDBOOK_OUTPUT__HTML__SITE_URL: ${{ steps.pages.outputs.base_url }}/
      - uses: actions/upload-pages-artifact@v5
        with:
          path: ${{ runner.temp }}/site
  deploy:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - id: deployment
        uses: actions/deploy-pages@v5
