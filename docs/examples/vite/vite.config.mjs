// Without `ws: true`, a follower waits for a WebSocket that never opens. With `changeOrigin`, appends get 403.
const rewrite = (/** @type {string} */ path) => path.slice('/tm'.length);

export default { server: { proxy: { '/tm': { target: 'http://127.0.0.1:8440', ws: true, rewrite } } } };
