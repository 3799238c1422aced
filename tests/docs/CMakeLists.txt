# The manual: its code blocks work when pasted, its links lead somewhere, and its site builds.
if(NOT RIFT_SANITIZE)
  rift_pytest(docs.blocks "test_blocks.py;-k;not regions_guide" SECONDS 20)
  rift_pytest(docs.blocks.long "test_blocks.py;-k;regions_guide" LONG)
  rift_pytest(docs.links test_links.py BUSY SECONDS 5)
  rift_pytest(docs.regions test_regions.py BUSY SECONDS 5)
endif()
