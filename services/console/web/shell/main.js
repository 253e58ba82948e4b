// The entry point. It shows the sign-in form or the frame with the current page.
import { errorNotice, loading } from "../components/status.js";
import { resumeSession, session } from "../lib/api.js";
import { resource } from "../lib/resource.js";
import { Frame } from "./frame.js";
import { SignIn, SignInAgain } from "./sign_in.js";

const resumed = resource(() => resumeSession().then(() => true));

// If no router can verify the earlier session, a key of the root user may still work.
const entrance = () =>
  m(".stack", {}, !session.expired && errorNotice(resumed.error, { title: "Your session could not be resumed", retry: resumed.refresh }), m(SignIn));

m.mount(document.body, {
  view() {
    const { identity, expired } = session;
    if (!identity) return m("main.sign-in", resumed.data || resumed.error ? entrance() : loading());
    // The key keeps one user's page from passing to another.
    return m("div", [m(Frame, { key: identity.arn, ...identity })], expired && m(SignInAgain));
  },
});
