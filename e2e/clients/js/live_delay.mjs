// Prints how many seconds the picture of hls.js is behind the camera. The playlist must have the producer's times.
//
//   live_delay.mjs URL

import { run } from "./browser.mjs";

const measure = async (url) => {
  const video = document.querySelector("video");
  const player = new Hls();
  player.loadSource(url);
  player.attachMedia(video);
  await video.play();
  await new Promise((resolve) => setTimeout(resolve, 5_000));
  return (Date.now() - player.playingDate.getTime()) / 1000;
};

await run("hls", measure, process.argv[2]);
