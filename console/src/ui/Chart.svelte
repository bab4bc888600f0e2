<!-- @component Lines or bars over time. The legend has the last values, or those under the pointer. -->
<script lang="ts">
  import { bytes, duration, count, time } from '$lib/format';
  import type { Columns } from '$lib/history.svelte';
  import { theme } from '$lib/theme.svelte';
  import { untrack } from 'svelte';
  import uPlot from 'uplot';
  import 'uplot/dist/uPlot.min.css';

  interface Props {
    title: string;
    /** The name of each line; at most five. */
    lines: string[];
    columns: Columns;
    format?: (value: number | null | undefined) => string;
    bars?: boolean;
    /** The CSS variable of each line, if its colour has a meaning. */
    colors?: string[];
    /** What the legend shows in place of the last values. */
    totals?: number[];
    /** Lets the user drag over the chart. It gets the indexes of the first and the last point. */
    onselect?: (first: number, last: number) => void;
  }
  let { title, lines, columns, format = count, bars = false, colors, totals, onselect }: Props = $props();

  const HEIGHT_PX = 160;
  const SPAN_SECONDS_MIN = 60;
  /** Ticks at powers of ten would read 977 KiB. */
  const BYTE_STEPS = Array.from({ length: 50 }, (_, power) => 2 ** power);
  const WHOLE_STEPS = Array.from({ length: 16 }, (_, power) => [1, 2, 5].map((each) => each * 10 ** power)).flat();
  let width = $state(0);
  let pointed = $state<number | null>();
  let plot = $state.raw<uPlot>();
  const lineCount = $derived(lines.length);

  const colorOf = (at: number) => colors?.[at] ?? `line-${at}`;

  function options(dark: boolean, lineCount: number): uPlot.Options {
    const style = getComputedStyle(document.documentElement);
    const color = (name: string) => style.getPropertyValue(`--${name}`);
    const grid = { stroke: dark ? '#ffffff14' : '#00000012', width: 1 };
    const axis = { stroke: color('muted'), font: '11px system-ui, sans-serif', grid, ticks: { show: false } };
    const line = (stroke: string): uPlot.Series =>
      bars
        ? { stroke, fill: stroke, width: 0, points: { show: false }, paths: uPlot.paths.bars?.({ size: [0.8, 40] }) }
        : { stroke, width: 1.5, points: { show: false, size: 4, fill: stroke, filter: alone } };
    return {
      width: 0,
      height: HEIGHT_PX,
      legend: { show: false },
      cursor: { y: false, drag: { x: onselect !== undefined, setScale: false }, points: { show: false } },
      scales: {
        // uPlot would give a single point a span of years, and an empty chart the times of 1970.
        x: {
          range: ({ data: [times] }, min, max) =>
            times.length === 0 ? span(Date.now() / 1000, Date.now() / 1000) : span(min, times.length === 1 ? min : max),
        },
        y: { range: (_, __, max) => [0, max > 0 ? max * 1.1 : 1] },
      },
      axes: [
        {
          ...axis,
          size: 28,
          gap: 8,
          space: 80,
          values: (_, ticks, __, ___, step) => ticks.map((tick) => clock(tick, step)),
        },
        {
          ...axis,
          ...(format === bytes && { incrs: BYTE_STEPS }),
          ...(format === count && { incrs: WHOLE_STEPS }),
          size: format === duration ? 84 : 64,
          values: (_, ticks) => ticks.map(format),
        },
      ],
      series: [{}, ...Array.from({ length: lineCount }, (_, at) => line(color(colorOf(at))))],
      hooks: { setCursor: [({ cursor }) => (pointed = cursor.idx)], setSelect: [selected] },
    };
  }

  function selected(chart: uPlot) {
    const { left, width } = chart.select;
    if (width === 0) return;
    chart.setSelect({ left: 0, top: 0, width: 0, height: 0 }, false);
    onselect?.(chart.posToIdx(left), chart.posToIdx(left + width));
  }

  /** Bars at both ends need room. */
  function span(min: number, max: number): uPlot.Range.MinMax {
    const room = bars ? (max - min) / Math.max(1, columns[0].length - 1) / 2 || SPAN_SECONDS_MIN : 0;
    return [onselect ? min - room : Math.min(min - room, max - SPAN_SECONDS_MIN), max + room];
  }

  /** A value between two gaps has no line, so it gets a point. */
  function alone({ data }: uPlot, line: number): number[] {
    const values = data[line] ?? [];
    const found = [];
    for (let at = 0; at < values.length; at++) {
      if (values[at] != null && values[at - 1] == null && values[at + 1] == null) found.push(at);
    }
    return found;
  }

  function clock(seconds: number, step: number): string {
    return time(seconds * 1000).slice(...(step >= 86_400 ? [0, 10] : [step >= 7200 ? 5 : 11, step < 60 ? 19 : 16]));
  }

  function draw(target: HTMLElement) {
    const made = new uPlot(
      options(theme.dark, lineCount),
      untrack(() => columns),
      target,
    );
    plot = made;
    return () => made.destroy();
  }

  $effect(() => plot?.setSize({ width, height: HEIGHT_PX }));
  $effect(() => plot?.setData(columns));
</script>

<figure class="card">
  <figcaption>{title}</figcaption>
  <div aria-hidden="true" bind:clientWidth={width} style:height="{HEIGHT_PX}px" {@attach draw}></div>
  <ul class="row">
    {#each lines as line, at (at)}
      <li style:--color="var(--{colorOf(at)})">
        <span class="muted">{line}</span>
        {format(totals && pointed == null ? totals[at] : columns[at + 1]?.at(pointed ?? -1))}
      </li>
    {/each}
  </ul>
</figure>

<style>
  figure,
  div {
    overflow: hidden;
  }
  figure {
    align-self: stretch;
  }
  div :global(.u-select) {
    background: #8885;
  }
  figcaption {
    font-weight: 600;
  }
  ul {
    gap: 0 1rem;
    padding: 0;
    font-size: 0.85rem;
    list-style: none;
  }
  li::before {
    content: '';
    display: inline-block;
    width: 0.6rem;
    height: 0.6rem;
    margin-right: 0.35rem;
    border-radius: 2px;
    background: var(--color);
  }
</style>
