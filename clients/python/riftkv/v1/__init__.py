"""The messages of proto/riftkv/v1. scripts/python generates the other files of this folder."""
