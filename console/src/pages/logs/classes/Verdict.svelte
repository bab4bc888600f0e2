<!-- @component A class with the evidence that decided it. -->
<script lang="ts">
  import { count, percent } from '$lib/format';
  import { Table, type Column } from '$ui';
  import type { Snippet } from 'svelte';
  import Severity from './Severity.svelte';
  import type { Evidence } from './types';

  interface Props {
    category: string;
    severity: string;
    confidence: number;
    evidence: Evidence[];
    /** Buttons. */
    children?: Snippet;
  }
  let { category, severity, confidence, evidence, children }: Props = $props();

  const columns: Column<Evidence>[] = [
    { title: 'Evidence', text: ({ rule }) => rule },
    { title: 'Matched', text: ({ matched }) => matched, mono: true },
    { title: 'Indicates', text: (row) => [row.category, row.severity].filter(Boolean).join(', '), width: 12 },
    { title: 'Weight', text: ({ weight }) => count(weight), numeric: true, width: 5.5 },
  ];
</script>

<div class="row">
  <h3>{category === 'none' ? 'Not an error' : `Category: ${category}`}</h3>
  {#if category !== 'none'}
    <Severity {severity} />
    <span class="muted">confidence {percent(confidence)}{confidence === 0 ? ': no rule knows this error' : ''}</span>
  {/if}
  {@render children?.()}
</div>
{#if evidence.length > 0}<Table
    label="Evidence"
    rows={evidence}
    {columns}
    lines={5}
    key={(row) => row.rule}
    empty=""
  />{/if}
