// Runs the scenario through KinesisClient, and then through KinesisAsyncClient with SubscribeToShard. The only settings
// are the endpoint, region and credentials in the environment.
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import software.amazon.awssdk.services.firehose.FirehoseClient;
import software.amazon.awssdk.services.kinesis.KinesisAsyncClient;
import software.amazon.awssdk.services.kinesis.KinesisClient;

public class Main {
    public static void main(String[] arguments) throws Exception {
        // Limits all calls and waits, so that the program never hangs.
        Thread watchdog = new Thread(() -> {
            try {
                Thread.sleep(120_000);
            } catch (InterruptedException done) {
                return;
            }
            System.err.println("the scenarios did not finish within two minutes");
            System.exit(1);
        });
        watchdog.setDaemon(true);
        watchdog.start();

        try (KinesisClient kinesis = KinesisClient.create()) {
            new Scenario(kinesis, null, "sdk-java-sync").run();
        }
        System.out.println("ok: java sync");
        try (KinesisAsyncClient kinesis = KinesisAsyncClient.create()) {
            new Scenario(asSync(kinesis), kinesis, "sdk-java-async").run();
        }
        System.out.println("ok: java async");
        try (FirehoseClient firehose = FirehoseClient.create()) {
            new Delivery(firehose, "sdk-java").run();
        }
        System.out.println("ok: java firehose");
    }

    /** Wraps the async client as a sync client that waits for each reply, so that both can run the same scenario. */
    private static KinesisClient asSync(KinesisAsyncClient async) {
        return (KinesisClient) Proxy.newProxyInstance(
                Main.class.getClassLoader(), new Class<?>[] {KinesisClient.class}, (proxy, method, arguments) -> {
                    try {
                        Object reply = KinesisAsyncClient.class
                                .getMethod(method.getName(), method.getParameterTypes())
                                .invoke(async, arguments);
                        return reply instanceof CompletableFuture<?> future
                                ? future.orTimeout(1, TimeUnit.MINUTES).join()
                                : reply;
                    } catch (InvocationTargetException | CompletionException error) {
                        throw error.getCause();
                    }
                });
    }
}
