"""The corpus and the measurements of the `scale` benchmark."""
