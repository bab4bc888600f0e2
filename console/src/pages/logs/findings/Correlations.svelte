<script lang="ts">
  import { count, plural } from '$lib/format';
  import { route } from '$lib/route.svelte';
  import { path } from 'synap-client';
  import { LEVEL_CHOICES } from '../api';
  import type { TabProps } from '../tabs';
  import { FURTHER_PROJECTS, names, SENSITIVITY } from './address';
  import Calculated from './Calculated.svelte';
  import Nothing from './Nothing.svelte';
  import Pairs from './Pairs.svelte';
  import type { Correlations } from './types';

  let { id }: TabProps = $props();

  const LAGS = { '5s': '5 s', '': '1 min', '600s': '10 min', '3600s': '1 h' };
  const subjects = { '': 'Patterns', across: 'Patterns of two sources', source: 'Sources', project: 'Projects' };
  const fields = [
    { name: 'by', label: 'Compare', options: subjects },
    { name: 'level', label: 'Level', options: LEVEL_CHOICES },
    { name: 'lag', label: 'Max lag', options: LAGS },
    SENSITIVITY,
    FURTHER_PROJECTS,
  ];
  const across = $derived(route.get('by') === 'across');
  const by = $derived((across ? undefined : route.get('by')) ?? 'pattern');
  const body = $derived({
    by,
    across,
    level__gte: route.get('level'),
    lag_ms: 1000 * parseInt(route.get('lag') ?? '') || undefined,
    sensitivity: route.get('sensitivity'),
    projects: names('projects'),
  });
</script>

<Calculated route={path`/${id}/correlations`} {fields} {body}>
  {#snippet children({ correlations, total, records, compared }: Correlations)}
    {#if total === 0}
      <Nothing project={id} {records}>
        {#if by === 'project' && !body.projects}
          Name other projects to compare this one with.
        {:else}
          Among {plural(compared, by)}, none follows another more often than chance explains. Try another lag, or only
          warnings and errors.
        {/if}
      </Nothing>
    {:else}
      <p class="muted">
        {plural(total, 'pair')} among {plural(compared, by)}, the strongest first.
        {#if total > correlations.length}Only the first {count(correlations.length)} are shown; choose a level.{/if}
      </p>
      <Pairs pairs={correlations} project={id} {by} />
    {/if}
  {/snippet}
</Calculated>
