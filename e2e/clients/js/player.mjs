// Plays a session in a browser, with a library that viewer pages use.
//
//   player.mjs hls|dash URL
//
// The picture of the video has a grey level for each second, so that its pixels tell which second it shows.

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
  const canvas = document.createElement("canvas");
  const context = canvas.getContext("2d");
  // The second that the picture shows, and the one that the player is at.
  const seconds = () => {
    context.drawImage(video, 0, 0, 8, 8);
    return [context.getImageData(4, 4, 1, 1).data[0], video.currentTime];
  };
  await wait("no media", () => 3 < video.readyState);
  await video.play();
  const start = video.currentTime;
  await wait("playback does not advance", () => start + 1.5 < video.currentTime);
  const played = seconds();
  video.pause();
  video.currentTime = start + 8.5;
  await wait("seeking does not end", () => !video.seeking && 2 < video.readyState);
  const sought = seconds();
  return { start, played, sought, audio: video.webkitAudioDecodedByteCount };
};

await run(kind, play, [kind, url]);
