<!-- @component The severity of an error or of an alert. -->
<script lang="ts">
  let { severity }: { severity: string } = $props();

  const TONES: Record<string, string> = { critical: 'bad', high: 'bad', medium: 'warn', warning: 'warn' };
</script>

{#if severity !== 'none'}<span class="badge {TONES[severity] ?? 'muted'}">{severity}</span>{/if}
