import { jobTypeOf } from '$lib/names';
import type { Page } from '$lib/page';
import { link } from '$lib/route.svelte';
import { listQueues, matching, titleOf } from './api';
import component from './Queues.svelte';

export default {
  title: 'Queues',
  component,
  search: async (text, signal) =>
    matching(await listQueues(signal), text).map(({ name }) => ({
      name: titleOf(name),
      kind: jobTypeOf(name) ? 'job type' : 'queue',
      href: link('queues', { name }),
    })),
} satisfies Page;
