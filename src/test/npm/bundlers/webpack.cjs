// webpack.cjs TARGET FILE: bundles use.mjs. A warning fails the build.
const [target, filename] = process.argv.slice(2);

require('webpack')({ mode: 'production', target, entry: './use.mjs', output: { path: `${__dirname}/out`, filename } }, (failure, stats) => {
  if (failure || stats.hasErrors() || stats.hasWarnings()) throw failure ?? new Error(stats.toString());
});
