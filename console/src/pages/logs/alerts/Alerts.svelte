<!-- @component The tab Alerts. The parameter `view` names its part. What keeps an alert from its receiver is said in all parts. -->
<script lang="ts">
  import { plural } from '$lib/format';
  import { Poll } from '$lib/poll.svelte';
  import { link, route } from '$lib/route.svelte';
  import { Problem } from '$ui';
  import { list } from '../api';
  import type { TabProps } from '../tabs';
  import Channels from './Channels.svelte';
  import Firing from './Firing.svelte';
  import Rules from './Rules.svelte';
  import Silences from './Silences.svelte';
  import { alertsOf, type Channel, type Rule } from './types';

  let { id: project }: TabProps = $props();

  const VIEWS = { firing: 'Active and past', rules: 'Rules', channels: 'Channels', silences: 'Silences' };
  const ERRORS_SHOWN_MAX = 3;
  const view = $derived(Object.keys(VIEWS).find((name) => name === route.get('view')) ?? 'firing');
  const rules = new Poll((signal) => list<Rule>(alertsOf(project, 'rules'), {}, signal), 5000);
  const channels = new Poll((signal) => list<Channel>(alertsOf(project, 'channels'), {}, signal), 5000);
  const failing = $derived(rules.value?.rows.filter((rule) => rule.enabled && rule.last_error) ?? []);
  const troubled = $derived(channels.value?.rows.filter((each) => each.last_error || each.dead_letters > 0) ?? []);

  const linkTo = (view: string, channel?: string) => link('logs', { name: project, tab: 'alerts', view, channel });
</script>

<div class="row" role="group" aria-label="Parts of the alerts">
  {#each Object.entries(VIEWS) as [name, title] (name)}
    <button aria-pressed={name === view} onclick={() => route.go(linkTo(name))}>{title}</button>
  {/each}
</div>
<Problem error={rules.error ?? channels.error} />
{#each failing.slice(0, ERRORS_SHOWN_MAX) as { id, last_error } (id)}
  <p class="banner bad">The rule {id} cannot be evaluated: {last_error}</p>
{/each}
{#each troubled.slice(0, ERRORS_SHOWN_MAX) as { id, last_error, dead_letters } (id)}
  <p class="banner warn">
    {#if last_error}The last attempt of the channel {id} has failed: {last_error}.{/if}
    {#if dead_letters > 0}<a href={linkTo('channels', id)}>{id} has {plural(dead_letters, 'dead letter')}.</a>{/if}
  </p>
{/each}
{#if view === 'rules'}
  <Rules {project} rules={rules.value?.rows} channels={channels.value?.rows ?? []} onchange={rules.refresh} />
{:else if view === 'channels'}
  <Channels {project} channels={channels.value?.rows} onchange={channels.refresh} />
{:else if view === 'silences'}
  <Silences {project} />
{:else}
  <Firing {project} rules={rules.value?.rows} />
{/if}
