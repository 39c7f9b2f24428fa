import { render } from "preact";
import { App } from "./frame/app";
import "uplot/dist/uPlot.min.css";
import "./style/base.css";
import "./style/frame.css";
import "./style/parts.css";
import "./style/streams.css";
import "./style/records.css";
import "./style/overview.css";
import "./style/deliveries.css";
import "./style/video.css";
import "./style/queries.css";
import "./style/manifests.css";

render(<App />, document.getElementById("console") ?? document.body);
