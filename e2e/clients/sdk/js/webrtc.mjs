// Sends video from one browser page to another over WebRTC. AWS's library connects both to a signaling channel.
//
//   webrtc.mjs SETTINGS
//
// SETTINGS is JSON: the channel, its endpoints, credentials, and the configuration of the peer connections. The pages use the
// library's bundle for browsers, so `overrides` in package.json leaves out what it needs elsewhere.

import { fileURLToPath } from "node:url";
import { chromium } from "playwright-core";

const settings = JSON.parse(process.argv[2]);
const bundle = "node_modules/amazon-kinesis-video-streams-webrtc/dist/kvs-webrtc.min.js";
const library = fileURLToPath(new URL(bundle, import.meta.url));
const browser = await chromium.launch({
  executablePath: "/usr/bin/chromium",
  args: [
    "--allow-loopback-in-peer-connection",
    "--autoplay-policy=no-user-gesture-required",
    "--disable-background-networking",
    "--disable-component-update",
    // Pages that no server sent may not connect to this machine.
    "--disable-features=LocalNetworkAccessChecks",
    "--disable-gpu",
    "--disable-quic",
    "--disable-sync",
    "--ignore-certificate-errors",
    "--no-first-run",
    "--no-sandbox",
    // The camera is a moving test picture.
    "--use-fake-device-for-media-stream",
    "--use-fake-ui-for-media-stream",
  ],
});
const context = await browser.newContext();
// Browsers give cameras only to pages of a trusted origin. Nothing listens there.
const origin = "http://localhost/";
await context.route(origin, (route) => route.fulfill({ contentType: "text/html", body: "<video muted></video>" }));

const errors = [];
const open = async (role) => {
  const page = await context.newPage();
  page.on("pageerror", (error) => errors.push(`${role}: ${error}`));
  page.on("console", (message) => message.type() === "error" && errors.push(`${role}: ${message.text()}`));
  await page.goto(origin);
  await page.addScriptTag({ path: library });
  return page;
};

const client = (settings, role, secret) => {
  const { channelARN, region, endpoints, accessKeyId } = settings;
  return new KVSWebRTC.SignalingClient({
    role: KVSWebRTC.Role[role],
    clientId: role === "VIEWER" ? "phone" : undefined,
    channelARN,
    channelEndpoint: endpoints[role],
    region,
    credentials: { accessKeyId, secretAccessKey: secret },
  });
};

// Resolves when a client with another secret was refused.
const refuse = (settings) =>
  new Promise((resolve, reject) => {
    const intruder = client(settings, "VIEWER", "wrong");
    intruder.on("open", () => reject(new Error("a wrong secret was accepted")));
    intruder.on("error", () => resolve());
    intruder.open();
  });

// Sends the camera to each viewer.
const film = async (settings) => {
  const camera = await navigator.mediaDevices.getUserMedia({ video: { width: 320, height: 180 } });
  const master = client(settings, "MASTER", settings.secretAccessKey);
  const peers = new Map();
  master.on("sdpOffer", async (offer, viewer) => {
    const peer = new RTCPeerConnection(settings.peerConnection);
    peers.set(viewer, peer);
    camera.getTracks().forEach((track) => peer.addTrack(track, camera));
    peer.onicecandidate = ({ candidate }) => candidate && master.sendIceCandidate(candidate, viewer);
    await peer.setRemoteDescription(offer);
    await peer.setLocalDescription(await peer.createAnswer());
    master.sendSdpAnswer(peer.localDescription, viewer);
  });
  master.on("iceCandidate", (candidate, viewer) => peers.get(viewer).addIceCandidate(candidate));
  master.open();
};

// Sends an offer, and returns once `watch` can wait for the picture.
const call = (settings) =>
  new Promise((resolve, reject) => {
    const viewer = client(settings, "VIEWER", settings.secretAccessKey);
    const peer = new RTCPeerConnection(settings.peerConnection);
    window.peer = peer;
    peer.addTransceiver("video", { direction: "recvonly" });
    peer.ontrack = ({ streams }) => {
      const video = document.querySelector("video");
      video.srcObject = streams[0];
      video.play();
    };
    peer.onicecandidate = ({ candidate }) => candidate && viewer.sendIceCandidate(candidate);
    viewer.on("sdpAnswer", (answer) => peer.setRemoteDescription(answer));
    viewer.on("iceCandidate", (candidate) => peer.addIceCandidate(candidate));
    viewer.on("error", (error) => reject(new Error(`signaling: ${error}`)));
    viewer.on("open", async () => {
      await peer.setLocalDescription(await peer.createOffer());
      viewer.sendSdpOffer(peer.localDescription);
      resolve();
    });
    viewer.open();
  });

// Waits until the video has shown ten different pictures, and returns how it came.
const watch = async () => {
  const video = document.querySelector("video");
  const canvas = document.createElement("canvas");
  const context = canvas.getContext("2d");
  const pictures = new Set();
  const deadline = performance.now() + 30_000;
  while (pictures.size < 10) {
    if (deadline < performance.now()) throw new Error(`${pictures.size} pictures, ${window.peer.connectionState}`);
    if (video.readyState > 2) {
      context.drawImage(video, 0, 0, 160, 90);
      pictures.add(String(context.getImageData(0, 0, 160, 90).data));
    }
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
  const stats = [...(await window.peer.getStats()).values()];
  const transport = stats.find((report) => report.type === "transport");
  const pair = stats.find((report) => report.id === transport.selectedCandidatePairId);
  const local = stats.find((report) => report.id === pair.localCandidateId);
  return { width: video.videoWidth, height: video.videoHeight, candidate: local.candidateType };
};

try {
  const [viewer, master] = [await open("VIEWER"), await open("MASTER")];
  for (const page of [viewer, master]) await page.evaluate(`window.client = ${client}`);
  await viewer.evaluate(refuse, settings);
  // The offer waits for the master.
  await viewer.evaluate(call, settings);
  await master.evaluate(film, settings);
  console.log(JSON.stringify(await viewer.evaluate(watch)));
} catch (error) {
  console.error(String(error), errors);
  process.exitCode = 1;
}
await browser.close();
