import { notice } from '$lib/notice.svelte';
import { session } from '$lib/session.svelte';
import { SvelteMap } from 'svelte/reactivity';
import { path, SynapError } from 'synap-client';

const CHECK = 'The list of files shows whether the upload was complete.';

/** The file that is chosen for each project. It stays, and its upload goes on, while the user looks at other pages. */
export const uploads = new SvelteMap<string, Upload>();

addEventListener('beforeunload', (event) => {
  if ([...uploads.values()].some((upload) => upload.running)) event.preventDefault();
});

export class Upload {
  /** A charset name; empty for the default. */
  encoding = $state('');
  running = $state(false);
  sentBytes = $state(0);
  error = $state.raw<unknown>();
  #request: XMLHttpRequest | undefined;

  constructor(
    readonly project: string,
    readonly file: File,
  ) {}

  async run(): Promise<void> {
    this.running = true;
    this.sentBytes = 0;
    this.error = undefined;
    try {
      await this.#send();
      uploads.delete(this.project);
      notice.show(`${this.file.name} is uploaded.`);
    } catch (error) {
      this.error = error;
      session.notice(error);
    } finally {
      this.running = false;
    }
  }

  cancel(): void {
    this.#request?.abort();
  }

  /** `fetch`, and so the client, does not tell how much it has sent. */
  #send(): Promise<void> {
    const request = (this.#request = new XMLHttpRequest());
    const encoding = this.encoding && `&encoding=${encodeURIComponent(this.encoding)}`;
    request.open('POST', path`api/v1/projects/${this.project}/files?name=${this.file.name}` + encoding);
    request.setRequestHeader('Content-Type', 'application/octet-stream');
    if (session.token) request.setRequestHeader('Authorization', `Bearer ${session.token}`);
    request.responseType = 'json';
    request.upload.onprogress = ({ loaded }) => (this.sentBytes = loaded);
    return new Promise((resolve, reject) => {
      request.onload = () => (request.status < 300 ? resolve() : reject(refusalOf(request)));
      request.onerror = () => reject(new Error(`The connection was lost, or the file has changed. ${CHECK}`));
      request.onabort = () => reject(new Error(`The upload is cancelled. ${CHECK}`));
      request.send(this.file);
    });
  }
}

function refusalOf({ status, response }: XMLHttpRequest): SynapError {
  const problem: { code?: string; detail?: string } | null = response;
  const text = problem?.detail ?? `The server returned HTTP ${status}. ${CHECK}`;
  return new SynapError(problem?.code ?? 'HTTP_ERROR', text, { status });
}
