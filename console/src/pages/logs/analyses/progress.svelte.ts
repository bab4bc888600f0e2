import { session, synap } from '$lib/session.svelte';
import { SvelteMap } from 'svelte/reactivity';
import type { Analysis } from './api';

type State = Pick<Analysis, 'status' | 'progress'>;

/** A subscription begins with the messages of the last minutes, so several changes share one request. */
const GATHER_MS = 100;

/** The progress of the analyses of a project, as the server sends it. */
export class Progress {
  /** Why the subscription has ended. */
  error = $state.raw<unknown>();
  readonly #running = new SvelteMap<string, State>();

  /**
   * Create it while a component starts.
   *
   * @param onchange is called after an analysis has started or ended
   */
  constructor(filter: () => { project: string; analysis_id?: string }, onchange: () => unknown) {
    $effect(() => {
      let timer: ReturnType<typeof setTimeout> | undefined;
      let hasChanged = false;
      // A further request would abort the one that runs.
      const tell = async () => {
        while (hasChanged) {
          hasChanged = false;
          await onchange();
        }
        timer = undefined;
      };
      const received = ({ type, analysis_id: id, status, progress }: State & { type: string; analysis_id: string }) => {
        if (type !== 'progress' || !this.#running.has(id)) {
          hasChanged = true;
          timer ??= setTimeout(tell, GATHER_MS);
        }
        if (type === 'progress') this.#running.set(id, { status, progress });
        else this.#running.delete(id);
      };
      const subscription = synap().subscribe('logs.subscribe_analyses', filter(), received, {
        onOpen: () => (this.error = undefined),
        onError: (error) => session.notice((this.error = error)),
      });
      return () => {
        clearTimeout(timer);
        subscription.close();
      };
    });
  }

  of(analysis: Analysis): State {
    return (analysis.ended_ms === null && this.#running.get(analysis.id)) || analysis;
  }
}
