// The pages work without scripts. These fetch the same HTML and put it in place, and add keys.
import { startFile } from "./file.js";
import { startKeys } from "./keys.js";
import { startLive } from "./live.js";
import { keepPlace } from "./place.js";
import { startResults } from "./results.js";
import { startSaved } from "./saved.js";
import { startSuggestions } from "./suggest.js";

startSuggestions();
startLive();
startResults();
startFile();
startSaved();
startKeys();
await keepPlace();
document.documentElement.dataset.ready = "";
