import { svelte } from '@sveltejs/vite-plugin-svelte';
import { defineConfig } from 'vitest/config';

// The server sends index.html at / and the other files at /console/NAME. Addresses are relative, because a proxy can
// put the server into a folder. Names are fixed, so that a build changes no file whose content is the same.
const names = { entryFileNames: '[name].js', chunkFileNames: '[name].js', assetFileNames: '[name][extname]' };

// `npm run parser` compiles it from the server's log parser.
const parser = `${import.meta.dirname}/parser/target/js/parser.js`;

export default defineConfig(({ mode }) => ({
  plugins: [svelte({ configFile: false, compilerOptions: { runes: true } })],
  base: './',
  resolve: { tsconfigPaths: true, alias: { './parser.js': parser } },
  experimental: { renderBuiltUrl: (file, { hostType }) => (hostType === 'html' ? `console/${file}` : undefined) },
  build: {
    outDir: '../server/src/main/resources/io/synap/server/transport/http/console',
    emptyOutDir: true,
    modulePreload: false,
    license: { fileName: 'licenses.txt' },
    rolldownOptions: { output: names },
  },
  worker: { format: 'es', rolldownOptions: { output: names } },
  test: {
    globalSetup: 'test/setup.ts',
    include: [`test/*.${mode}.ts`],
    // It needs the packaged archive, so `packaging/test outage` runs it.
    exclude: process.env.OUTAGE_FOLDER ? [] : ['test/outage.test.ts'],
    // The files share one browser and one server.
    isolate: false,
    fileParallelism: false,
    testTimeout: 300_000,
    hookTimeout: 300_000,
    expect: { poll: { timeout: 60_000 } },
  },
}));
