<!-- @component The alerts that hold at this moment, one on each line, the critical ones first. -->
<script lang="ts">
  import { count, plural } from '$lib/format';
  import { internalObjects } from '$lib/internal.svelte';
  import { link } from '$lib/route.svelte';
  import type { Alert } from './alerts';

  let { all }: { all: Alert[] } = $props();

  const FOLDED_MAX = 4;
  const alerts = $derived(all.filter(({ internal }) => internalObjects.shown || !internal));
  let unfolded = $state(false);
</script>

<section class="card" aria-label="Alerts">
  <div class="row">
    {#if all.length === 0}<h2 class="good">No alerts</h2>{:else}<h2>{plural(alerts.length, 'alert')}</h2>{/if}
    {#if all.length > alerts.length}
      <span class="warn">
        Internal rooms and queues have {plural(all.length - alerts.length, 'alert')}. <i>Show internal</i> lists them.
      </span>
    {/if}
    {#if alerts.length > FOLDED_MAX}
      <button aria-expanded={unfolded} onclick={() => (unfolded = !unfolded)}>
        {unfolded ? 'Show fewer' : `Show all ${count(alerts.length)}`}
      </button>
    {/if}
  </div>
  {#if alerts.length > 0}
    <ul>
      {#each unfolded ? alerts : alerts.slice(0, FOLDED_MAX) as { name, critical, text, page }, at (at)}
        <li>
          <span class="badge {critical ? 'bad' : 'warn'}">{critical ? 'critical' : 'warning'}</span>
          {#if page}<a href={link(...page)}>{text}</a>{:else}<span>{text}</span>{/if}
          <small class="muted">{name}</small>
        </li>
      {/each}
    </ul>
  {/if}
</section>

<style>
  section {
    padding-block: 0.5rem;
  }
  h2 {
    margin-right: auto;
    font-size: 1em;
  }
  button {
    min-height: 26px;
    padding-block: 0;
  }
  ul {
    padding: 0;
  }
  li {
    display: flex;
    align-items: baseline;
    gap: 0.6rem;
    padding-block: 0.2rem;
  }
  a:not(:hover) {
    text-decoration: none;
  }
  small {
    flex: none;
    margin-left: auto;
  }
  @media (width < 48rem) {
    small {
      display: none;
    }
  }
</style>
