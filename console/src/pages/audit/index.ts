import type { Page } from '$lib/page';
import component from './Audit.svelte';

export default { title: 'Audit log', component } satisfies Page;
