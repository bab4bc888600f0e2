/** The padding below the content of a page, and the rounding of its heights. */
const MARGIN_PX = 22;

/** The height of what follows an element on the page, without the columns beside it. */
function heightBelow(element: Element): number {
  const parent = element.parentElement;
  if (!parent || element.matches('main')) return 0;
  const { bottom } = element.getBoundingClientRect();
  let end = bottom;
  for (let next = element.nextElementSibling; next; next = next.nextElementSibling) {
    const box = next.getBoundingClientRect();
    if (box.top < bottom || getComputedStyle(next).position === 'fixed') continue;
    // Two elements that made room for each other would never come to rest.
    if (next.matches('[data-fills], :has([data-fills])')) return NaN;
    end = Math.max(end, box.bottom);
  }
  return end - bottom + heightBelow(parent);
}

/** The height with which the element lets the page end at the bottom of the window. */
function freeHeight(element: HTMLElement, heightMin: number): number {
  const fromTop = innerHeight - element.getBoundingClientRect().top - scrollY - MARGIN_PX;
  // An element far down the page needs scrolling anyway, and then has the whole window.
  const free = fromTop < heightMin ? innerHeight - 2 * MARGIN_PX : fromTop;
  return Math.max(heightMin, Math.floor(free - (heightBelow(element) || 0)));
}

/** Tells the height that is left for an element, whenever the window or the page changes. Returns how to stop. */
export function watchFreeHeight(element: HTMLElement, heightMin: number, tell: (height: number) => void): () => void {
  let frame = 0;
  // A change within the observer's callback would be reported as a loop.
  const measure = () => {
    cancelAnimationFrame(frame);
    frame = requestAnimationFrame(() => tell(freeHeight(element, heightMin)));
  };
  const observer = new ResizeObserver(measure);
  element.dataset.fills = '';
  observer.observe(element.closest('main') ?? document.body);
  addEventListener('resize', measure);
  tell(freeHeight(element, heightMin));
  return () => {
    cancelAnimationFrame(frame);
    observer.disconnect();
    removeEventListener('resize', measure);
    delete element.dataset.fills;
  };
}
