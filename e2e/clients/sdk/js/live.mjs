// Plays five seconds of a live session with hls.js. Prints the parts that it has loaded, its decoded sound, how often it had
// to wait, and how many seconds it is behind the camera. For that, the playlist must have the producer's times.
//
//   live.mjs URL

import { run } from "./browser.mjs";

const play = async (url) => {
  const video = document.querySelector("video");
  const player = new Hls();
  let parts = 0;
  let stalls = 0;
  player.on(Hls.Events.FRAG_LOADING, (_, loading) => (parts += loading.part ? 1 : 0));
  player.loadSource(url);
  player.attachMedia(video);
  let end = Infinity;
  video.play().then(() => {
    video.addEventListener("waiting", () => (stalls += 1));
    end = video.currentTime + 5;
  });
  const deadline = performance.now() + 30_000;
  while (video.currentTime < end) {
    if (deadline < performance.now()) throw new Error(`playback does not advance at ${video.currentTime}`);
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
  const delay = player.playingDate && (Date.now() - player.playingDate.getTime()) / 1000;
  return { parts, stalls, delay, audio: video.webkitAudioDecodedByteCount };
};

await run("hls", play, process.argv[2]);
