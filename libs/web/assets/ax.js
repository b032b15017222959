// The pages work without JavaScript. These modules add in-place updates and keyboard shortcuts.
import { startAsk } from "./ask.js";
import { startFile } from "./file.js";
import { startKeys } from "./keys.js";
import { startLive } from "./live.js";
import { keepPlace } from "./place.js";
import { startRefresh } from "./refresh.js";
import { startResults } from "./results.js";
import { startSaved } from "./saved.js";
import { startSuggestions } from "./suggest.js";
import { startTour } from "./tour.js";

startSuggestions();
startLive();
startResults();
startFile();
startAsk();
startSaved();
startTour();
startRefresh();
startKeys();
await keepPlace();
document.documentElement.dataset.ready = "";
