// Starts the parts that the page has.

import { startBrowser } from "./browser.js";
import { startLane } from "./lane.js";

/**
 * Scrolls a log excerpt to its counterexample, with a few lines above it.
 * @param {Element} excerpt
 */
function scrollToAnchor(excerpt) {
  const [frame, anchor] = [excerpt.querySelector(".log-scroll"), excerpt.querySelector(".anchor")];
  if (!frame || !anchor) return;
  frame.scrollTop += anchor.getBoundingClientRect().top - frame.getBoundingClientRect().top - frame.clientHeight / 5;
}

const violationLane = document.getElementById("violations");
if (violationLane) startLane(violationLane);
if (document.getElementById("history")) startBrowser();
for (const excerpt of document.querySelectorAll("details.logs")) {
  scrollToAnchor(excerpt);
  excerpt.addEventListener("toggle", () => scrollToAnchor(excerpt));
}
