<!-- @component The copy that a ticket has of its patterns and its analysis. -->
<script lang="ts">
  import { count, duration, plural, second } from '$lib/format';
  import { patternLink } from '../api';
  import Severity from '../classes/Severity.svelte';
  import { PARTS, type Evidence, type Part } from './api';

  let { project, evidence }: { project: string; evidence: Evidence } = $props();

  const parts = $derived(
    (Object.keys(PARTS) as Part[])
      .map((name) => ({ name, rows: evidence[name] ?? [], omitted: evidence.omitted?.[name] ?? 0 }))
      .filter(({ rows, omitted }) => rows.length + omitted > 0),
  );

  function fact([name, value]: [string, unknown]): string {
    const title = name.replace(/_ms$/, '').replaceAll('_', ' ');
    if (typeof value === 'number') return `${title} ${(name.endsWith('_ms') ? duration : count)(value)}`;
    const text = typeof value === 'string' ? value : JSON.stringify(value);
    return `${title} ${/^\d{4}-\d\d-\d\dT[\d:.]+Z$/.test(text) ? second(Date.parse(text)) : text}`;
  }
</script>

<h2>Evidence</h2>
<p class="muted">
  {#if evidence.withheld}
    The evidence quotes a room that you may not read.
  {:else}
    {parts.length > 0 ? 'A redacted copy from the time of the ticket.' : 'The ticket has no patterns or findings.'}
  {/if}
  {#if evidence.records !== undefined}
    The analysis had {plural(evidence.records, 'record')} and {plural(evidence.errors ?? 0, 'error')}.
  {/if}
</p>
{#each parts as { name, rows, omitted }, at (name)}
  <details class="card" open={at === 0}>
    <summary>{PARTS[name]} ({rows.length}{omitted ? ` of ${count(rows.length + omitted)}` : ''})</summary>
    {#each rows as { pattern_id, template, severity, example, explanation, ...rest }, row (row)}
      <article>
        <p>
          {#if severity}<Severity {severity} />{/if}
          {#if pattern_id}<a class="mono" href={patternLink(project, pattern_id)}>{template ?? pattern_id}</a>{/if}
        </p>
        {#if explanation}<p>{explanation}</p>{/if}
        <p class="muted">{Object.entries(rest).map(fact).join(' · ')}</p>
        {#if example}<pre>{example}</pre>{/if}
      </article>
    {/each}
  </details>
{/each}

<style>
  summary {
    cursor: pointer;
    font-weight: 600;
  }
  article {
    display: grid;
    gap: 0.25rem;
    padding-top: 1rem;
  }
  pre {
    max-height: none;
  }
</style>
