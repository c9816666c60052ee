// Starts the parts that the page has.

import { startBrowser } from "./browser.js";
import { startFolds } from "./folds.js";
import { startLane } from "./lane.js";
import { startStory } from "./story.js";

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
const storySection = document.getElementById("story");
if (storySection) startStory(storySection);
if (document.getElementById("history")) startBrowser();
startFolds();
for (const excerpt of document.querySelectorAll("details.logs")) {
  excerpt.addEventListener("toggle", () => scrollToAnchor(excerpt));
}
