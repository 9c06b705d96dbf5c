/** Generates a client from the OpenAPI document. The client validates responses against that document. */
export default {
  input: '../src/main/resources/io/raftoral/console/openapi.yaml',
  output: 'build/client',
  logs: { level: 'error' },
  plugins: ['@hey-api/client-fetch', '@hey-api/typescript', 'zod', { name: '@hey-api/sdk', validator: { response: 'zod' } }],
};
