<!-- @component A plain text with its line ends. An empty one is left out. -->
<script lang="ts">
  let { title, text, mono = false }: { title: string; text: string; mono?: boolean } = $props();
</script>

{#if text}
  <div>
    <p class="muted">{title}</p>
    <p class={['lines', { mono }]}>{text}</p>
  </div>
{/if}
