// Plays a session in a browser, with a library that viewer pages use.
//
//   player.mjs hls|dash URL
//
// Prints a screenshot and the time of the player, after playing and after seeking.

import { run } from "./browser.mjs";

const [kind, url] = process.argv.slice(2);

const play = async ([kind, url]) => {
  const video = document.querySelector("video");
  if (kind === "hls") {
    const player = new Hls();
    player.loadSource(url);
    player.attachMedia(video);
  } else {
    dashjs.MediaPlayer().create().initialize(video, url, true);
  }
  const wait = async (what, isDone) => {
    const deadline = performance.now() + 30_000;
    while (!isDone()) {
      if (deadline < performance.now()) throw new Error(`${what} at ${video.currentTime}`);
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  };
  const shown = async () => [await screenshot(), video.currentTime];
  await wait("no media", () => 3 < video.readyState);
  await video.play();
  const start = video.currentTime;
  await wait("playback does not advance", () => start + 1.5 < video.currentTime);
  video.pause();
  const played = await shown();
  video.currentTime = start + 8.5;
  await wait("seeking does not end", () => !video.seeking && 2 < video.readyState);
  const sought = await shown();
  return { start, played, sought, audio: video.webkitAudioDecodedByteCount };
};

await run(kind, play, [kind, url]);
