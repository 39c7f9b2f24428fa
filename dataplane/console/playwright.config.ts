import { defineConfig } from "@playwright/test";

export default defineConfig({
  reporter: "list",
  forbidOnly: true,
  workers: 2,
  timeout: 180_000,
  expect: { timeout: 30_000 },
  use: {
    actionTimeout: 30_000,
    timezoneId: "Asia/Kolkata",
    contextOptions: { reducedMotion: "reduce" },
    screenshot: "only-on-failure",
    launchOptions: {
      executablePath: "/usr/bin/chromium",
      args: [
        "--disable-background-networking",
        "--disable-component-update",
        "--disable-gpu",
        "--disable-quic",
        "--disable-sync",
        // A name that browsers do not treat as a secure context, unlike localhost.
        "--host-resolver-rules=MAP leat.test 127.0.0.1",
        "--no-first-run",
        "--no-proxy-server",
      ],
    },
  },
  projects: [
    { name: "units", testDir: "tests/units" },
    { name: "browser", testDir: "tests/browser" },
    // e2e/tests/kubernetes/console.rs prepares the cluster.
    { name: "gateway", testDir: "tests", testMatch: "gateway.ts" },
    { name: "measure", testDir: "tests", testMatch: "measure.ts" },
    { name: "screenshots", testDir: "tests", testMatch: "screenshots.ts" },
  ].map((project) => ({ ...project, outputDir: `../../target/console/${project.name}` })),
});
