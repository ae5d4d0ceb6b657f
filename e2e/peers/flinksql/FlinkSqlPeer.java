import java.io.IOException;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Optional;
import java.util.regex.Pattern;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.table.api.bridge.java.StreamTableEnvironment;

/**
 * The latest event of each delivery by event time, and the deliveries per status, in Flink SQL on a
 * cluster within this process.
 *
 * <p>Arguments: brokers, input topic, topic of the counts, name, state directory, then settings of
 * Flink as name=value; nested=true is for company events. It goes on from the newest checkpoint in
 * the state directory.
 */
public final class FlinkSqlPeer {
  private static final String NATIVE_COLUMNS = "delivery_id STRING, status STRING, occurred_at TIMESTAMP_LTZ(3)";
  private static final String NESTED_COLUMNS = """
      shipment ROW<id STRING, `state` ROW<code STRING, changedAt TIMESTAMP_LTZ(3)>>,
      delivery_id AS shipment.id, status AS shipment.`state`.code, occurred_at AS shipment.`state`.changedAt
      """;
  private static final String EVENTS = """
      CREATE TABLE events (%s, WATERMARK FOR occurred_at AS occurred_at) WITH (
        'connector' = 'kafka', 'topic' = '%s', 'properties.bootstrap.servers' = '%s', 'properties.group.id' = '%s',
        'scan.startup.mode' = 'earliest-offset', 'format' = 'json', 'json.timestamp-format.standard' = 'ISO-8601')
      """;
  private static final String COUNTS = """
      CREATE TABLE counts (status STRING, deliveries STRING, PRIMARY KEY (status) NOT ENFORCED) WITH (
        'connector' = 'upsert-kafka', 'topic' = '%s', 'properties.bootstrap.servers' = '%s', 'sink.transactional-id-prefix' = '%s',
        'key.format' = 'raw', 'value.format' = 'raw', 'value.fields-include' = 'EXCEPT_KEY',
        'sink.delivery-guarantee' = 'exactly-once', 'properties.transaction.timeout.ms' = '60000')
      """;
  private static final String JOB = """
      INSERT INTO counts SELECT status, CAST(COUNT(*) AS STRING) FROM (
        SELECT status, ROW_NUMBER() OVER (PARTITION BY delivery_id ORDER BY occurred_at DESC) AS place FROM events
      ) WHERE place = 1 GROUP BY status
      """;

  /** A vertex of which some tasks do not run yet, in what Flink says of a job. */
  private static final Pattern STARTING =
      Pattern.compile("\"tasks\":\\{[^}]*\"(CREATED|SCHEDULED|DEPLOYING|INITIALIZING)\":[1-9]");

  public static void main(String[] args) throws Exception {
    String brokers = args[0];
    String name = args[3];
    Path checkpoints = Files.createDirectories(Path.of(args[4], "checkpoints"));
    Configuration config = new Configuration();
    config.setString("io.tmp.dirs", Files.createDirectories(Path.of(args[4], "tmp")).toString());
    config.setString("execution.checkpointing.dir", checkpoints.toUri().toString());
    config.setString("execution.checkpointing.mode", "EXACTLY_ONCE");
    config.setString("execution.checkpointing.interval", "1 s");
    config.setString("execution.checkpointing.incremental", "true");
    config.setString("execution.checkpointing.externalized-checkpoint-retention", "RETAIN_ON_CANCELLATION");
    config.setString("state.backend.type", "rocksdb");
    int port = freePort();
    config.setString("rest.port", Integer.toString(port));
    String columns = NATIVE_COLUMNS;
    for (int i = 5; i < args.length; i++) {
      if (args[i].equals("nested=true")) {
        columns = NESTED_COLUMNS;
        continue;
      }
      String[] setting = args[i].split("=", 2);
      config.setString(setting[0], setting[1]);
    }
    newest(checkpoints).ifPresent(c -> config.setString("execution.state-recovery.path", c.toUri().toString()));
    StreamTableEnvironment tables = StreamTableEnvironment.create(StreamExecutionEnvironment.createLocalEnvironment(config));
    tables.executeSql(EVENTS.formatted(columns, args[1], brokers, name));
    tables.executeSql(COUNTS.formatted(args[2], brokers, name));
    JobClient job = tables.executeSql(JOB).getJobClient().orElseThrow();
    awaitTasks(URI.create("http://127.0.0.1:" + port + "/jobs/" + job.getJobID()));
    System.out.println("READY");
    job.getJobExecutionResult().get();
  }

  private static int freePort() throws IOException {
    try (ServerSocket socket = new ServerSocket(0)) {
      return socket.getLocalPort();
    }
  }

  private static void awaitTasks(URI job) throws IOException, InterruptedException {
    HttpClient client = HttpClient.newHttpClient();
    HttpRequest request = HttpRequest.newBuilder(job).build();
    while (true) {
      String answer = client.send(request, BodyHandlers.ofString()).body();
      if (answer.contains("\"tasks\":{") && !STARTING.matcher(answer).find()) {
        return;
      }
      Thread.sleep(10);
    }
  }

  private static Optional<Path> newest(Path checkpoints) throws IOException {
    try (var files = Files.walk(checkpoints)) {
      return files.filter(f -> f.endsWith("_metadata")).max(Comparator.comparing(f -> f.toFile().lastModified())).map(Path::getParent);
    }
  }
}
