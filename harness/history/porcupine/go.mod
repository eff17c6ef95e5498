module github.com/kab-lab/kab/porcupine

go 1.27.0

require github.com/anishathalye/porcupine v1.3.1
