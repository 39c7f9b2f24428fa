import { fileURLToPath } from "node:url";
import { expect } from "@playwright/test";
import { manifestOf } from "../support/leat";
import { click, test, visit } from "../support/test";

function downloaded(path: string): string {
  return fileURLToPath(new URL(`../../../../target/${path}`, import.meta.url));
}

test("a person is enrolled with a photo, and deleted", async ({ page, leat }) => {
  process.env.LEAT_ONNX_RUNTIME = downloaded("onnx-runtime/libonnxruntime.so");
  const model = (name: string): object => ({ path: downloaded(`data/faces/models/${name}.onnx`) });
  const spec = {
    detection: model("face_detection_yunet_2023mar"),
    recognition: model("face_recognition_sface_2021dec"),
  };
  await leat.start({ manifest: manifestOf("FaceCollection", "staff", spec) });
  await page.goto(`${leat.console}#/video`);
  await page.getByRole("link", { name: "Faces" }).click();
  await page.getByLabel("The name of a new collection").fill("guests");
  await click(page, "New collection");
  await expect(page.getByText("Nobody is enrolled yet")).toBeVisible();
  await click(page, "Delete");
  await page.getByLabel("Type its name").fill("guests");
  await click(page, "Delete the collection");
  await expect(page.getByRole("rowheader")).toHaveText(["staff"]);

  await visit(page, "faces/staff");
  const enrol = async (photo: Parameters<typeof page.setInputFiles>[1]): Promise<void> => {
    await page.getByLabel("Name").fill("Ada");
    await page.getByLabel("Photo").setInputFiles(photo);
    await click(page, "Enrol");
  };
  await enrol({ name: "empty.png", mimeType: "image/png", buffer: await page.screenshot() });
  await expect(page.getByRole("alert")).toContainText("The photo has no face");
  await enrol(downloaded("data/faces/staff.jpg"));
  await expect(page.getByRole("status")).toHaveText("Ada is enrolled.");
  await enrol(downloaded("data/faces/staff-again.jpg"));
  await expect(page.getByRole("row")).toContainText("Ada2 faces");
  await page.screenshot({ path: test.info().outputPath("faces.png") });
  await page.getByRole("row").getByRole("button", { name: "Delete" }).click();
  await page.getByLabel("Type its name").fill("Ada");
  await click(page, "Delete the person");
  await expect(page.getByText("Nobody is enrolled yet")).toBeVisible();
});
