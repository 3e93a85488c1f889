# How the site looks. ops/docs/build adds its pages and its menu.
site_name: Holdfast
strict: true
# So that it can be read from a folder, on a day without servers.
use_directory_urls: false
theme:
  name: material
  font: false
  palette: {primary: indigo}
  features: [navigation.tabs]
extra: {generator: false}
extra_css: [site.css]
markdown_extensions:
  - tables
  - pymdownx.highlight
  - pymdownx.superfences
  - toc: {permalink: true}
