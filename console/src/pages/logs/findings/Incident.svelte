<!-- @component When an incident began, and its probable cause. -->
<script lang="ts">
  import { second } from '$lib/format';
  import type { Change, Finding } from './types';

  let { cause, change }: { cause: Finding; change: Change } = $props();

  const subject = $derived(change.exception ?? cause.template);
</script>

<section class="card stack" aria-label="What changed">
  <strong>An incident began at {second(change.began_ms)}</strong>
  <p>Probable cause: {cause.explanation}</p>
  {#if subject}<code>{subject}</code>{/if}
  {#if change.evidence}<p>
      {cause.kind === 'silence' ? 'Last record' : 'First evidence'}: <code>{change.evidence}</code>
    </p>{/if}
</section>
