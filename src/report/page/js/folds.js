// Opens a folded section when a link leads into it, and all of them for printing.

/** @param {Element} target */
export function unfold(target) {
  for (const fold of document.querySelectorAll("details")) fold.open ||= fold.contains(target);
}

/**
 * Calls `follow` now and whenever a link within the page is followed.
 * @param {() => void} follow
 */
export function onNavigation(follow) {
  follow();
  addEventListener("hashchange", follow);
  // A link to the current address fires no `hashchange`.
  document.addEventListener("click", ({ target }) => {
    if (target instanceof Element && target.closest("a")?.getAttribute("href") === location.hash) follow();
  });
}

export function startFolds() {
  onNavigation(() => {
    const target = location.hash && document.getElementById(location.hash.slice(1));
    if (!target) return;
    unfold(target);
    target.scrollIntoView();
  });
  addEventListener("beforeprint", () => {
    const closed = document.querySelectorAll(".fold:not([open])");
    const toggle = () => closed.forEach((fold) => fold.toggleAttribute("open"));
    toggle();
    addEventListener("afterprint", toggle, { once: true });
  });
}
