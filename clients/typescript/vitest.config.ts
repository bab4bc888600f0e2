import { defineConfig } from 'vitest/config';

export default defineConfig({
  test: {
    globalSetup: 'test/shared-server.ts',
    maxWorkers: 2,
    isolate: false,
    testTimeout: 120_000,
    hookTimeout: 200_000,
    expect: { poll: { timeout: 60_000, interval: 10 } },
  },
});
