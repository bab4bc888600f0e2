import type { Page } from '$lib/page';

/** The sections of the menu with their pages. Each page is a folder in `pages` whose `index.ts` exports a {@link Page}. */
const MENU = {
  '': ['overview'],
  Data: ['keys', 'queues', 'rooms', 'pubsub', 'jobs'],
  Observability: ['logs', 'api', 'trace', 'performance', 'slowlog'],
  Operations: ['cluster', 'users', 'audit', 'config', 'mcp'],
};

const folders = import.meta.glob<Page>('./pages/*/index.ts', { eager: true, import: 'default' });

export const sections = Object.entries(MENU).map(([title, names]) => ({
  title,
  pages: names.flatMap((name) => {
    const page = folders[`./pages/${name}/index.ts`];
    return page ? [{ name, ...page }] : [];
  }),
}));

export const pages = sections.flatMap((section) => section.pages);
