import java.io.BufferedReader;
import java.io.InputStreamReader;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.table.api.EnvironmentSettings;
import org.apache.flink.table.api.TableEnvironment;

/**
 * Runs jobs of Flink SQL one after the other in this process, with parallelism 2. Each line of the input is a command, and
 * has a line as its reply: statements start a job, "cancel" ends it, and "wait" prints the milliseconds for which it ran.
 */
public class RunJobs {
    public static void main(String[] args) throws Exception {
        var input = new BufferedReader(new InputStreamReader(System.in));
        JobClient job = null;
        for (String line; (line = input.readLine()) != null; ) {
            long millis = 0;
            if (line.equals("cancel")) {
                job.cancel().get();
            } else if (line.equals("wait")) {
                millis = job.getJobExecutionResult().get().getNetRuntime();
            } else {
                TableEnvironment tables = TableEnvironment.create(EnvironmentSettings.inStreamingMode());
                tables.getConfig().set("parallelism.default", "2").set("pipeline.object-reuse", "true");
                tables.getConfig().set("rest.bind-address", "127.0.0.1").set("jobmanager.bind-host", "127.0.0.1");
                for (String statement : line.split(";")) {
                    job = tables.executeSql(statement).getJobClient().orElse(null);
                }
            }
            System.out.println(millis);
        }
    }
}
