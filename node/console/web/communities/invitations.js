/* The invitations to communities that the user has received. */
import { html, useEffect } from "../preact.js"
import { call } from "../net/api.js"
import { confirmFirst } from "../ui/dialog.js"
import { listen } from "../net/live.js"
import { Face, Name, complain, tell } from "../ui/parts.js"
import { useList } from "../ui/paged_list.js"
import { go } from "../ui/route.js"
import { requests } from "../chat/unread.js"
import { say } from "../words.js"
import "../chat/chat_words.js"

export function View() {
  const [page, , again, more] = useList("/invitations?limit=100")
  useEffect(() => listen("events", event => event.startsWith("invitation.") && again()), [])
  // No event says that an invitation has expired, or that its community is gone.
  useEffect(() => { if (page) requests.set({ ...requests.get(), spaces: page.items.length }) }, [page])
  const refused = problem => problem.status === 404 ? tell(say("noInvitation")) : complain(problem)
  const row = ({ id, space, name, by, members }) => {
    const path = `/spaces/${space}/invitations/${id}`
    const accept = () => call("POST", path).then(() => go("spaces", space), refused).then(again)
    const decline = () => confirmFirst({ title: say("declineFriend"), text: say("declineInvitationText", { name }),
      act: () => call("DELETE", path).catch(refused).then(() => again()) })
    return html`<li key=${id}><${Face} name=${name} id=${space} />
      <div><${Name}>${name}<//>
        <p class="hint"><bdi>${say("invitedBy", { name: by })}</bdi> · ${say("memberCount", { n: members })}</p></div>
      <button type="button" onClick=${accept}>${say("join")}</button>
      <button type="button" class="second" onClick=${decline}>
        ${say("declineFriend")}</button></li>`
  }
  return page?.items.length > 0 && html`<section class="received"><h2>${say("invitations")}</h2>
    <ul class="found">${page.items.map(row)}</ul>${more}</section>`
}
