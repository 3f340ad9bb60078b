// The parts of Node that the scripts of the load tests use.
declare module "node:child_process" {
  export function execFileSync(
    program: string,
    words: string[],
    options: { cwd: string; encoding: "utf8"; maxBuffer: number },
  ): string
}
declare module "node:fs" {
  export function mkdirSync(path: string, options: { recursive: boolean }): void
  export function mkdtempSync(prefix: string): string
  export function readFileSync(path: string, encoding: "utf8"): string
  export function rmSync(path: string, options: { recursive: boolean }): void
  export function writeFileSync(path: string, text: string): void
}
declare module "node:module" {
  export function createRequire(from: URL): (name: string) => any
}
declare module "node:readline" {
  export function createInterface(options: { input: unknown }): AsyncIterable<string>
}
declare module "node:os" {
  export function tmpdir(): string
}
declare module "node:path" {
  export function join(...parts: string[]): string
}
declare module "node:process" {
  export const argv: string[]
  export const stdin: unknown
  export const version: string
  export function exit(code: number): never
}
declare module "node:http" {
  export function request(address: URL, options: object, heard: (response: any) => void): any
}
