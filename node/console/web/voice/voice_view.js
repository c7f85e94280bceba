/* A voice channel on the screen: who is in its call, their pictures, and the switches. */
import { html, render, useEffect, useRef, useState } from "../preact.js"
import { user } from "../net/api.js"
import { Icon } from "../ui/icons.js"
import { dress } from "../ui/later.js"
import { Empty, Face, Field, Menu, Name, Waiting } from "../ui/parts.js"
import { route, to } from "../ui/route.js"
import { choose, chosen, current, full, hangUp, join, links, rooms, switchMicrophone, switchPicture, watch } from "./voice.js"
import { say } from "../words.js"

await dress("voice.css")

function Picture({ source, label, mirrored }) {
  const video = useRef()
  useEffect(() => { video.current.srcObject = source instanceof MediaStream ? source : new MediaStream([source]) }, [source])
  return html`<video ref=${video} class=${mirrored ? "mirrored" : ""} aria-label=${label} autoplay muted playsinline></video>`
}

/** own: the user's side of this call, if he is in it. */
function Person({ person, own }) {
  const isMe = person.id === user.get()?.id, link = links.use().get(person.id), state = link?.connection.connectionState
  const source = own && (isMe ? own.picture : (person.video || person.screen) && state === "connected" && link.stream)
  const notes = [!person.audio && say("muted"), person.screen && say("showsScreen"), own && !isMe && state !== "connected" && say(state === "failed" ? "notConnected" : "connecting")]
  return html`<li class=${source && person.screen && !isMe ? "screen" : ""}>
    <div>${source ? html`<${Picture} source=${source} label=${person.username} mirrored=${isMe && own.shows === "video"} />` : html`<${Face} name=${person.username} />`}</div>
    <p><${Name}>${person.username}<//> <small>${notes.filter(Boolean).join(" · ")}</small></p></li>`
}

/** Browsers name devices only to pages that may use one. */
function Devices({ own }) {
  const [all, setAll] = useState([]), ids = chosen.use()
  useEffect(() => {
    const look = () => navigator.mediaDevices.enumerateDevices().then(setAll)
    look()
    navigator.mediaDevices.addEventListener("devicechange", look)
    return () => navigator.mediaDevices.removeEventListener("devicechange", look)
  }, [own.microphone, own.picture])
  return html`<div class="row">${["audioinput", "videoinput", "audiooutput"].map(kind => {
    const some = all.filter(one => one.kind === kind && one.label)
    return some.length > 0 && html`<${Field} as="select" key=${kind} name=${kind} label=${say("device_" + kind)} onChange=${({ target }) => choose(kind, target.value)}>
      ${some.map(one => html`<option value=${one.deviceId} selected=${one.deviceId === ids[kind]}>${one.label}</option>`)}<//>`
  })}</div>`
}

function Switches({ own }) {
  const [choosing, setChoosing] = useState(false), media = navigator.mediaDevices
  const toggle = (name, text, isOn, act) => html`<button type="button" name=${name} class=${isOn ? "" : "second"} aria-pressed=${String(isOn)} onClick=${act}>${say(text)}</button>`
  return html`${media && html`${toggle("audio", "device_audioinput", !!own.microphone && !own.muted, switchMicrophone)}
      ${toggle("video", "device_videoinput", own.shows === "video", () => switchPicture("video"))}
      ${media.getDisplayMedia && toggle("screen", "shareScreen", own.shows === "screen", () => switchPicture("screen"))}
      <button type="button" name="devices" class="second" aria-expanded=${String(choosing)} onClick=${() => setChoosing(!choosing)}>${say("devices")}</button>`}
    ${choosing && html`<${Devices} own=${own} />`}`
}

const Full = ({ refused, url, most }) => html`<p class="offer">${refused ? say("callFull", { n: most }) : say("callCrowded")}
  ${url && html`<a class="second button" href=${url} target="_blank" rel="noreferrer" onClick=${hangUp}>${say("toMediaServer")}</a>`}</p>`

export function View({ channel, back, actions }) {
  const room = rooms.use()[channel.id], own = current.use()?.channel.id === channel.id ? current.get() : null, crowd = full.use()
  useEffect(() => watch(channel.id), [channel.id])
  return html`<section class="pane voice">
    <header><a class="back quiet button" href=${back} aria-label=${say("back")}><${Icon} name="back" /></a><h2><${Name}>${channel.name}<//></h2>
      <small role="status">${room?.people.length > 0 && say("inCall", { n: room.people.length, most: room.most })}</small>
      ${actions.length > 0 && html`<span class="tools"><${Menu} label=${say("more")} icon="more" actions=${actions} /></span>`}</header>
    <div class="stage" role="group" tabindex="0" aria-label=${say("callPeople")}>${!room ? html`<${Waiting} />` : room.people.length === 0 ? html`<${Empty} title=${say("nobodyInCall")} />`
      : html`<ul>${room.people.map(person => html`<${Person} key=${person.id} person=${person} own=${own} />`)}</ul>`}</div>
    <div class="switches"><div role="status">${crowd?.channel === channel.id && html`<${Full} ...${crowd} most=${room?.most} />`}</div>
      ${!navigator.mediaDevices && html`<p class="hint">${say("listenOnly")}</p>`}
      <div class="buttons"><button type="button" name="join" class=${own ? "second bad" : ""} onClick=${() => own ? hangUp() : join(channel)}>${say(own ? "leaveCall" : "joinCall")}</button>
        ${own && html`<${Switches} own=${own} />`}</div></div>
  </section>`
}

/** Above all other views, so that nobody forgets that he is heard. */
function Going() {
  const { channel } = current.use() ?? {}, at = route.use()
  return channel && at[2] !== channel.id && html`<aside class="going" aria-label=${say("yourCall")}>
    <a href=${to("spaces", channel.space, channel.id)}>${say("yourCall")} · <${Name}>${channel.name}<//></a>
    <button type="button" class="second bad" onClick=${hangUp}>${say("leaveCall")}</button></aside>`
}
render(html`<${Going} />`, document.body.appendChild(document.createElement("div")))
