<!-- @component Named values: as tiles for the main figures, or as a list. -->
<script lang="ts">
  import type { Fact } from './types';

  let { facts, tiles = false }: { facts: Fact[]; tiles?: boolean } = $props();
</script>

<dl class={{ tiles }}>
  {#each facts as { name, value, note, href }, at (at)}
    <div class={{ card: tiles }}>
      <dt class="muted">{name}</dt>
      <dd>
        <span>
          {#if href}<a {href}>{value}</a>{:else}{value}{/if}
        </span>
        {#if note}<small class="muted">{note}</small>{/if}
      </dd>
    </div>
  {/each}
</dl>

<style>
  dl {
    display: grid;
    gap: 0.25rem;
  }
  div {
    display: grid;
    grid-template-columns: minmax(6rem, min(30%, 12rem)) minmax(0, 1fr);
    gap: 0 0.75rem;
  }
  .tiles {
    grid-template-columns: repeat(auto-fit, minmax(8.2rem, 1fr));
    gap: 0.75rem;
  }
  .tiles div {
    display: block;
    padding-inline: 0.75rem 0.5rem;
  }
  .tiles span {
    display: block;
    font-size: 1.2rem;
    font-weight: 600;
  }
</style>
