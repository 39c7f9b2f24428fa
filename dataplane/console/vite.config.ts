import { defineConfig } from "vite";

export default defineConfig({
  // Relative addresses work under any path prefix.
  base: "./",
  build: {
    outDir: "built",
    license: { fileName: "licenses.txt" },
    modulePreload: false,
    // The server lists the files by name.
    rolldownOptions: {
      output: { entryFileNames: "console.js", chunkFileNames: "[name].js", assetFileNames: "console[extname]" },
    },
    // The player and the editor are large, and only their pages load them.
    chunkSizeWarningLimit: 700,
  },
  // `npm run dev` uses a `leat standalone` or `leat demo` on its default address.
  server: {
    proxy: {
      "^/(settings.json|schemas/)": "http://127.0.0.1:4567/console",
      "^/(hls/|get[A-Z]|listStreams)": "http://127.0.0.1:4567",
      "^/$": {
        target: "http://127.0.0.1:4567",
        bypass: (request): string | undefined => (request.method === "POST" ? undefined : request.url),
      },
    },
  },
});
