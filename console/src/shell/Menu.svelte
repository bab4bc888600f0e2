<!-- @component The menu: a sidebar, or on a narrow screen a bar with a button that unfolds it. -->
<script lang="ts">
  import { link, route } from '$lib/route.svelte';
  import { session } from '$lib/session.svelte';
  import { theme } from '$lib/theme.svelte';
  import Action from '../ui/Action.svelte';
  import { sections } from '../pages';

  /** `focusPage` moves the keyboard's focus to the content. */
  let { onsearch, focusPage }: { onsearch: () => void; focusPage: () => void } = $props();

  let unfolded = $state(false);
  let toggle: HTMLElement;

  function chosen() {
    if (unfolded) focusPage();
    unfolded = false;
  }

  function pressed({ key }: KeyboardEvent) {
    if (key !== 'Escape' || !unfolded || document.querySelector('dialog')) return;
    unfolded = false;
    toggle.focus();
  }
</script>

<svelte:window onkeydown={pressed} onhashchange={chosen} />

<header>
  <button class="skip" onclick={focusPage}>Skip to the page</button>
  <div class="row">
    <strong>Synap</strong>
    <button onclick={onsearch} aria-keyshortcuts="/ Control+K">Search <kbd aria-hidden="true">/</kbd></button>
    <button
      class="toggle"
      aria-expanded={unfolded}
      aria-controls="menu"
      onclick={() => (unfolded = !unfolded)}
      bind:this={toggle}
    >
      Menu
    </button>
  </div>
  <div id="menu" class={{ unfolded }}>
    <nav aria-label="Pages">
      {#each sections as { title, pages }, at (title)}
        <div role={title ? 'group' : undefined} aria-label={title || undefined}>
          {#if title}<span class="muted" aria-hidden="true">{title}</span>{/if}
          {#each pages as page (page.name)}
            <a href={link(page.name)} aria-current={page.name === route.page ? 'page' : undefined} onclick={chosen}>
              {page.title}
            </a>
          {/each}
          {#if at === sections.length - 1}<a href="reference">API reference</a>{/if}
        </div>
      {/each}
    </nav>
    <div class="row">
      <button onclick={theme.toggle}>{theme.dark ? 'Light' : 'Dark'} theme</button>
      {#if session.token}<Action
          label="Sign out {session.identity?.username ?? ''}"
          run={() => session.signOut()}
        />{/if}
    </div>
  </div>
</header>

<style>
  header,
  #menu,
  nav {
    display: flex;
    flex-direction: column;
    gap: 0.75rem;
  }
  header {
    position: sticky;
    top: 0;
    height: 100dvh;
    padding: 1rem 0.75rem;
    overflow-y: auto;
    border-right: 1px solid var(--line);
    background: var(--surface);
  }
  #menu,
  nav {
    flex: 1;
  }
  .skip:not(:focus) {
    position: absolute;
    top: -5rem;
  }
  .toggle {
    display: none;
  }
  strong {
    margin-right: auto;
    padding-left: 0.6rem;
    font-size: 1.15rem;
  }
  kbd {
    color: var(--muted);
  }
  span,
  a {
    display: block;
    padding: 0.3rem 0.6rem;
  }
  span {
    font-size: 0.7rem;
    font-weight: 600;
    letter-spacing: 0.06em;
    text-transform: uppercase;
  }
  a {
    border-radius: 0.4rem;
    color: inherit;
    text-decoration: none;
  }
  a:hover,
  a[aria-current],
  [aria-expanded='true'] {
    background: var(--tint);
  }
  a[aria-current] {
    color: var(--accent);
    font-weight: 600;
  }
  @media (width < 48rem) {
    header {
      position: relative;
      height: auto;
      padding: 0.5rem 0.75rem;
      border-right: 0;
      border-bottom: 1px solid var(--line);
    }
    .toggle {
      display: block;
    }
    strong {
      padding: 0;
    }
    kbd,
    #menu:not(.unfolded) {
      display: none;
    }
    nav div {
      display: grid;
      grid-template-columns: 1fr 1fr;
    }
    span {
      grid-column: 1 / -1;
    }
    a {
      padding-block: 0.6rem;
    }
  }
</style>
