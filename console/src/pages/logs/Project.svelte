<script lang="ts">
  import { Poll } from '$lib/poll.svelte';
  import { link, route } from '$lib/route.svelte';
  import { Action, Heading, Problem } from '$ui';
  import { path } from 'synap-client';
  import { call, type Project } from './api';
  import Navigation from './Navigation.svelte';
  import Settings from './Settings.svelte';
  import { TABS } from './tabs';

  let { id }: { id: string } = $props();

  const current = $derived(Object.keys(TABS).find((name) => name === route.get('tab')) ?? 'tail');
  const Tab = $derived(TABS[current]?.component);
  const project = new Poll((signal) => call<Project>('GET', path`/${id}`, { signal }), 10_000);

  async function remove() {
    const done = `The project ${id} is deleted.`;
    await call('DELETE', path`/${id}`);
    route.go(link('logs'));
    return done;
  }
</script>

<Heading title={project.value?.name || id} back={{ title: 'Projects', href: link('logs') }}>
  {#if project.value}
    <Settings project={project.value} onsaved={project.refresh} />
    <Action label="Delete" title="Delete the project {id}" danger run={remove}>
      <p>The project refuses lines and stops its sources. You can restore it from the list of deleted projects.</p>
    </Action>
  {/if}
</Heading>
<Problem error={project.error} />
{#if project.value}
  <Navigation project={id} {current} />
  <Tab {id} project={project.value} />
{/if}
