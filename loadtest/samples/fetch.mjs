// Makes the real events of the load tests: node loadtest/samples/fetch.mjs DIRECTORY. Needs npm and tar.
// Both files come from the package vega-datasets (BSD-3-Clause). They are data of the US government, in the public domain:
// earthquakes of the US Geological Survey, and flights of the Bureau of Transportation Statistics.
/// <reference path="node.d.ts" />
import { execFileSync } from "node:child_process"
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { argv, exit } from "node:process"

const PACKAGE = "vega-datasets@3.2.1"
const directory = argv[2]
if (!directory) {
  console.error("usage: node loadtest/samples/fetch.mjs DIRECTORY")
  exit(2)
}

/** @param {{id: string, properties: Record<string, unknown>, geometry: {coordinates: number[]}}} feature */
function quake({ id, properties, geometry }) {
  const { time, mag, place, magType, status, net, sig, updated } = properties
  const [lon, lat, depth] = geometry.coordinates
  return { time, data: { id, mag, place, magType, status, net, sig, updated, lon, lat, depth } }
}

/**
 * @param {string} name
 * @param {unknown[]} events
 */
function write(name, events) {
  writeFileSync(join(directory, name), events.map((event) => JSON.stringify(event) + "\n").join(""))
}

const cwd = mkdtempSync(join(tmpdir(), "tidemark-samples-"))
try {
  /** @type {(program: string, ...words: string[]) => string} */
  const run = (program, ...words) => execFileSync(program, words, { cwd, encoding: "utf8", maxBuffer: 64 << 20 })
  const archive = run("npm", "pack", "--silent", PACKAGE).trim()
  /** @param {string} name */
  const read = (name) => JSON.parse(run("tar", "-xzOf", archive, `package/data/${name}`))
  /** @type {(a: {data: {updated: number}}, b: {data: {updated: number}}) => number} */
  const published = (a, b) => a.data.updated - b.data.updated
  mkdirSync(directory, { recursive: true })
  write("flights.ndjson", read("flights-20k.json"))
  write("quakes.ndjson", read("earthquakes.json").features.map(quake).sort(published))
} finally {
  rmSync(cwd, { recursive: true })
}
