# The manual: its code blocks work when pasted, its links lead somewhere, and its site builds.
if(NOT RIFT_SANITIZE)
  rift_pytest(docs.examples "test_examples.py;-k;not long_page" SECONDS 200 TIMEOUT 1200)
  rift_pytest(docs.examples.long "test_examples.py;-k;long_page" LONG TIMEOUT 3600)
  rift_pytest(docs.links test_links.py BUSY SECONDS 5)
  rift_pytest(docs.regions test_regions.py BUSY SECONDS 5)
endif()
