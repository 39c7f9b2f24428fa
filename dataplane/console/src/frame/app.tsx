// Chooses between the sign-in and the views.

import type { VNode } from "preact";
import { useCallback, useMemo, useState } from "preact/hooks";
import { type AccessKey, Client, describeServer, type Server } from "../api/client";
import { ApplicationList } from "../applications/application-list";
import { ApplicationPage } from "../applications/application-page";
import { ConsumerPage } from "../consumers/consumer-page";
import { DeliveryList } from "../deliveries/delivery-list";
import { DeliveryPage } from "../deliveries/delivery-page";
import { CollectionList } from "../faces/collection-list";
import { CollectionPage } from "../faces/collection-page";
import { isSection } from "../manifests/kinds";
import { ManifestPage } from "../manifests/manifest-page";
import { Overview } from "../overview/overview";
import { QueryPage } from "../queries/query-page";
import { StreamList } from "../streams/stream-list";
import { STREAM_TABS, StreamPage } from "../streams/stream-page";
import { EmptyState, ErrorNotice } from "../ui/notices";
import { useQuery } from "../ui/use-query";
import { CameraGrid } from "../video/camera-grid";
import { CameraPage } from "../video/camera-page";
import { Header } from "./header";
import { link, useRoute } from "./route";
import { SessionContext } from "./session";
import { SignIn } from "./sign-in";
import { readStored, restoreKey, store, storeKey } from "./storage";

const ANY_KEY = { accessKeyId: "console", secretAccessKey: "console" };

export function App(): VNode {
  const { data: server, error } = useQuery(describeServer);
  return server ? (
    <Console server={server} />
  ) : (
    <main>
      <ErrorNotice error={error} />
    </main>
  );
}

function Console({ server }: { server: Server }): VNode {
  const [{ key, rejection }, setSignIn] = useState<{ key?: AccessKey; rejection?: Error }>(() => ({
    key: server.needsKey ? restoreKey() : ANY_KEY,
  }));
  const changeKey = useCallback((key?: AccessKey, rejection?: Error): void => {
    storeKey(key);
    setSignIn({ key, rejection });
  }, []);
  const client = useMemo(
    () => key && new Client(server, key, (error) => changeKey(undefined, error)),
    [server, key, changeKey],
  );
  const [isUtc, setUtc] = useState(() => readStored("localStorage", "utc") === "true");
  const changeUtc = (isUtc: boolean): void => {
    store("localStorage", "utc", String(isUtc));
    setUtc(isUtc);
  };
  const session = useMemo(() => client && { client, isUtc }, [client, isUtc]);
  if (!session) return <SignIn server={server} rejection={rejection} onSignIn={changeKey} />;
  return (
    <SessionContext.Provider value={session}>
      <Header onUtcChange={changeUtc} onSignOut={() => changeKey()} />
      <main>
        <View />
      </main>
      <footer>
        Leat {server.version} · {server.region} · <a href="licenses.txt">Licences</a>
      </footer>
    </SessionContext.Provider>
  );
}

function View(): VNode {
  const { path, parameters } = useRoute();
  const [section, name, ...rest] = path;
  const [tab = "shards"] = rest;
  if (section === undefined) return <Overview />;
  if (section === "query" && name === undefined) return <QueryPage key={String(parameters)} parameters={parameters} />;
  if (isSection(name) && rest.length === { new: 0, edit: 1 }[section]) {
    return <ManifestPage key={path.join("/")} section={name} name={rest[0]} />;
  }
  if (section === "streams" && rest.length <= 1 && STREAM_TABS.includes(tab)) {
    return name ? <StreamPage key={name} name={name} tab={tab} parameters={parameters} /> : <StreamList />;
  }
  if (rest.length === 0) {
    if (section === "consumers" && name) return <ConsumerPage key={name} name={name} />;
    if (section === "deliveries") return name ? <DeliveryPage key={name} name={name} /> : <DeliveryList />;
    if (section === "applications") return name ? <ApplicationPage key={name} name={name} /> : <ApplicationList />;
    if (section === "faces") return name ? <CollectionPage key={name} name={name} /> : <CollectionList />;
    if (section === "video")
      return name ? <CameraPage key={name} name={name} parameters={parameters} /> : <CameraGrid />;
  }
  return (
    <EmptyState title="There is no such page">
      <a href={link([])}>Show the overview</a>
    </EmptyState>
  );
}
