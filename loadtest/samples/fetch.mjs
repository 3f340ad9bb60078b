// Makes the real events of the load tests: node loadtest/samples/fetch.mjs DIRECTORY. Needs npm and tar.
// Both files come from the package vega-datasets (BSD-3-Clause). They are data of the US government, in the public domain:
// earthquakes of the US Geological Survey, and flights of the Bureau of Transportation Statistics.
import { execFileSync } from "node:child_process"
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"

const PACKAGE = "vega-datasets@3.2.1"
const directory = process.argv[2]
if (!directory) {
  console.error("usage: node loadtest/samples/fetch.mjs DIRECTORY")
  process.exit(2)
}

function quake({ id, properties, geometry }) {
  const { time, mag, place, magType, status, net, sig, updated } = properties
  const [lon, lat, depth] = geometry.coordinates
  return { time, data: { id, mag, place, magType, status, net, sig, updated, lon, lat, depth } }
}

function write(name, events) {
  writeFileSync(join(directory, name), events.map((event) => JSON.stringify(event) + "\n").join(""))
}

const cwd = mkdtempSync(join(tmpdir(), "tidemark-samples-"))
try {
  const run = (program, ...words) => execFileSync(program, words, { cwd, encoding: "utf8", maxBuffer: 64 << 20 })
  const archive = run("npm", "pack", "--silent", PACKAGE).trim()
  const read = (name) => JSON.parse(run("tar", "-xzOf", archive, `package/data/${name}`))
  const published = (a, b) => a.data.updated - b.data.updated
  mkdirSync(directory, { recursive: true })
  write("flights.ndjson", read("flights-20k.json"))
  write("quakes.ndjson", read("earthquakes.json").features.map(quake).sort(published))
} finally {
  rmSync(cwd, { recursive: true })
}
