import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { chromium } from 'playwright-core';
import type { TestProject } from 'vitest/node';
import { startServer } from '../../clients/typescript/test/server';

const DISABLED_FEATURES = [
  // Each browser context would render the pop-ups of its address bar, with about two seconds of CPU time.
  'WebUIOmniboxPopup',
  'WebUIOmniboxAimPopup',
  'WebUIOmniboxFullPopup',
  // It would also start a renderer process that it never uses.
  'SpareRendererForSitePerProcess',
  // Playwright's defaults, which this list replaces.
  'AimEnabled',
  'AvoidCorsURLLoaderRestartOnRedirect',
  'AvoidUnnecessaryBeforeUnloadCheckSync',
  'DestroyProfileOnBrowserClose',
  'HttpsFirstBalancedModeAutoEnable',
  'HttpsUpgrades',
  'LensOverlay',
  'MediaRouter',
  'NetworkTimeServiceQuerying',
  'OptimizationHints',
  'PaintHolding',
  'PreconnectToSearch',
  'ThirdPartyStoragePartitioning',
];

declare module 'vitest' {
  interface ProvidedContext {
    shared: { url: string; respPort: number; browser: string };
  }
}

/** Starts the server and the browser that all tests share. */
export default async function setup(project: TestProject): Promise<() => Promise<void>> {
  const folders = (process.env.PATH ?? '').split(delimiter);
  // The headless shell takes a third less CPU time. Screenshots and benchmarks use the browser that users have.
  const names = project.vite.config.mode === 'test' ? ['chromium-headless-shell', 'chromium'] : ['chromium'];
  const executablePath = names.flatMap((name) => folders.map((folder) => join(folder, name))).find(existsSync);
  if (!executablePath) throw new Error('chromium is not on the PATH');
  const args = [
    '--disable-gpu',
    `--disable-features=${DISABLED_FEATURES.join()}`,
    '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE 127.0.0.1',
  ];
  const settings = ['--set', 'logs.webhook_hosts=127.0.0.1', '--set', 'replay.allowed_hosts=127.0.0.1'];
  // The recipes and the screenshots start their own servers.
  const hasOwnServers = process.env.OUTAGE_FOLDER || ['nightly', 'screenshots'].includes(project.vite.config.mode);
  const server = hasOwnServers ? undefined : await startServer({ args: settings });
  const { url = 'http://127.0.0.1', respPort = 0 } = server ?? {};
  const browser = await chromium.launchServer({ executablePath, args, host: '127.0.0.1' });
  project.provide('shared', { url, respPort, browser: browser.wsEndpoint() });
  return async () => {
    await Promise.all([browser.close(), server?.stop()]);
  };
}
