"""The modules of scripts/lint."""
