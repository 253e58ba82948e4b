// The entry point. It shows the sign-in form or the frame with the current page.
import { loaded } from "../components/status.js";
import { resumeSession, session } from "../lib/api.js";
import { resource } from "../lib/resource.js";
import { Frame } from "./frame.js";
import { SignIn } from "./sign_in.js";

const resumed = resource(() => resumeSession().then(() => true));

addEventListener("hashchange", () => m.redraw());
m.mount(document.body, {
  view: () => (session.identity ? m(Frame, session.identity) : m("main.sign-in", loaded(resumed, () => m(SignIn)))),
});
