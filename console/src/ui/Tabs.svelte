<!-- @component Links to the parts of a view. The parameter `tab` of the address names the part. -->
<script lang="ts">
  import { link, route, type Parameters } from '$lib/route.svelte';

  interface Props {
    /** The title of each part, by its name. */
    tabs: Record<string, string>;
    current: string;
    /** The parameters that all parts have. */
    keep?: Parameters;
  }
  let { tabs, current, keep = {} }: Props = $props();

  const linkTo = (tab: string) => link(route.page, { ...keep, tab });
</script>

<nav aria-label="Parts of this page">
  {#each Object.entries(tabs) as [tab, title] (tab)}
    <a href={linkTo(tab)} aria-current={tab === current ? 'page' : undefined}>{title}</a>
  {/each}
</nav>

<style>
  nav {
    display: flex;
    flex-wrap: wrap;
    border-bottom: 1px solid var(--line);
  }
  a {
    padding: 0.5rem 0.75rem;
    color: var(--muted);
    text-decoration: none;
  }
  a[aria-current] {
    color: var(--text);
    font-weight: 600;
    box-shadow: 0 2px var(--accent);
  }
  @media (width < 48rem) {
    nav {
      flex-wrap: nowrap;
      overflow-x: auto;
    }
    a {
      flex: none;
      padding-inline: 0.45rem;
      outline-offset: -2px;
    }
    a[aria-current] {
      box-shadow: inset 0 -2px var(--accent);
    }
  }
</style>
