<!-- @component Draws all shards, and marks those of one group. -->
<script lang="ts">
  import { ranges, SHARDS, type Group } from './api';

  /** `served` is false while the group has no leader. */
  let { listed, served }: { listed: Group; served: boolean } = $props();

  const { shards, leaving = [] } = $derived(listed);
</script>

<figure>
  <div aria-hidden="true" class={{ served }}>
    {#each { length: SHARDS }, shard}
      <span class={{ own: shards.includes(shard), leaving: leaving.includes(shard) }} title="Shard {shard}"></span>
    {/each}
  </div>
  <figcaption class={served ? 'muted' : 'bad'}>
    {served ? 'Shards' : 'Unavailable shards'}, {shards.length > 0 ? `${shards.length}: ${ranges(shards)}` : 'none'}
  </figcaption>
</figure>

<style>
  figure {
    width: 10rem;
    font-size: 0.8rem;
  }
  div {
    display: grid;
    grid-template-columns: repeat(8, 1fr);
    gap: 2px;
    margin-bottom: 0.25rem;
  }
  span {
    aspect-ratio: 1;
    border-radius: 2px;
    background: var(--line);
  }
  .own {
    background: var(--bad);
  }
  .served .own {
    background: var(--line-0);
  }
  div span.leaving {
    background: var(--line-1);
  }
</style>
