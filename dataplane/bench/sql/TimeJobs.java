import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.flink.table.api.EnvironmentSettings;
import org.apache.flink.table.api.TableEnvironment;

/**
 * Runs files of Flink SQL one after the other in this process, with parallelism 2. Prints the milliseconds for which each job
 * ran, without the time for planning it and for starting Flink.
 */
public class TimeJobs {
    public static void main(String[] files) throws Exception {
        for (String file : files) {
            TableEnvironment tables = TableEnvironment.create(EnvironmentSettings.inStreamingMode());
            tables.getConfig().set("parallelism.default", "2").set("pipeline.object-reuse", "true");
            tables.getConfig().set("rest.bind-address", "127.0.0.1").set("jobmanager.bind-host", "127.0.0.1");
            for (String statement : Files.readString(Path.of(file)).strip().split(";")) {
                var job = tables.executeSql(statement).getJobClient();
                if (job.isPresent()) {
                    System.out.println(job.get().getJobExecutionResult().get().getNetRuntime());
                }
            }
        }
        System.out.println(Files.readString(Path.of("/proc/self/status")));
        System.exit(0);
    }
}
