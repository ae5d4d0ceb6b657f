import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.state.KeyValueStore;

/**
 * The latest event of each delivery by event time, and the deliveries per status, in Kafka Streams.
 *
 * <p>Arguments: brokers, input topic, topic of the counts, application ID, state directory, then
 * settings of Kafka Streams as name=value; nested=true is for company events,
 * which are keyed by order unless keyed=true.
 */
public final class KafkaStreamsPeer {
  @JsonIgnoreProperties(ignoreUnknown = true)
  record Event(String status, String occurred_at) {}

  @JsonIgnoreProperties(ignoreUnknown = true)
  record CompanyEvent(Shipment shipment) {}

  @JsonIgnoreProperties(ignoreUnknown = true)
  record Shipment(String id, State state) {}

  @JsonIgnoreProperties(ignoreUnknown = true)
  record State(String code, String changedAt) {}

  record Latest(long at, String status) {}

  private static final ObjectReader EVENT = new ObjectMapper().readerFor(Event.class);
  private static final ObjectReader COMPANY_EVENT = new ObjectMapper().readerFor(CompanyEvent.class);
  private static final byte[] NOTHING = {};
  private static final AtomicBoolean READY = new AtomicBoolean();

  private static final Serde<Latest> LATEST = Serdes.serdeFrom(
      (topic, l) -> {
        if (l == null) {
          return null;
        }
        byte[] status = l.status.getBytes(StandardCharsets.UTF_8);
        return ByteBuffer.allocate(Long.BYTES + status.length).putLong(l.at).put(status).array();
      },
      (topic, b) -> b == null ? null
          : new Latest(ByteBuffer.wrap(b).getLong(), new String(b, Long.BYTES, b.length - Long.BYTES, StandardCharsets.UTF_8)));

  public static void main(String[] args) {
    Properties config = new Properties();
    config.put("bootstrap.servers", args[0]);
    config.put("application.id", args[3]);
    config.put("state.dir", args[4]);
    config.put("auto.offset.reset", "earliest");
    for (int i = 5; i < args.length; i++) {
      String[] setting = args[i].split("=", 2);
      config.put(setting[0], setting[1]);
    }
    boolean nested = config.remove("nested") != null;
    boolean keyed = config.remove("keyed") != null;
    KafkaStreams streams = new KafkaStreams(topology(args[1], args[2], nested, keyed), config);
    streams.setStateListener((now, before) -> {
      if (now == KafkaStreams.State.RUNNING) {
        ready();
      }
    });
    streams.setUncaughtExceptionHandler(e -> {
      e.printStackTrace();
      return StreamThreadExceptionResponse.SHUTDOWN_APPLICATION;
    });
    Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
    streams.start();
  }

  private static Topology topology(String events, String counts, boolean nested, boolean keyed) {
    StreamsBuilder builder = new StreamsBuilder();
    KStream<String, byte[]> input = builder.stream(events, Consumed.with(Serdes.String(), Serdes.ByteArray()));
    KStream<String, Latest> parsed;
    if (!nested) {
      parsed = input.mapValues(value -> parse(value));
    } else if (keyed) {
      // This topic begins with tombstones.
      parsed = input.filter((id, value) -> value != null).mapValues(value -> byDelivery(value).value);
    } else {
      // Only the time and the status go through the repartition topic.
      parsed = input.map((order, value) -> byDelivery(value));
    }
    parsed
        .groupByKey(Grouped.with(Serdes.String(), LATEST))
        .aggregate(() -> null, (id, event, latest) -> latest != null && latest.at >= event.at ? latest : event,
            Materialized.<String, Latest, KeyValueStore<Bytes, byte[]>>as("latest")
                .withKeySerde(Serdes.String()).withValueSerde(LATEST))
        .groupBy((id, latest) -> KeyValue.pair(latest.status, NOTHING), Grouped.with(Serdes.String(), Serdes.ByteArray()))
        .count(Materialized.<String, Long, KeyValueStore<Bytes, byte[]>>as("counts").withKeySerde(Serdes.String()))
        .toStream()
        .mapValues(n -> Long.toString(n))
        .to(counts, Produced.with(Serdes.String(), Serdes.String()));
    return builder.build();
  }

  private static Latest parse(byte[] value) {
    Event event = read(EVENT, value);
    return new Latest(Instant.parse(event.occurred_at).toEpochMilli(), event.status);
  }

  private static KeyValue<String, Latest> byDelivery(byte[] value) {
    Shipment shipment = KafkaStreamsPeer.<CompanyEvent>read(COMPANY_EVENT, value).shipment;
    return KeyValue.pair(shipment.id, new Latest(Instant.parse(shipment.state.changedAt).toEpochMilli(), shipment.state.code));
  }

  private static <T> T read(ObjectReader reader, byte[] value) {
    ready();
    try {
      return reader.readValue(value);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** A thread processes while others still rebalance, so its first record counts as well. */
  private static void ready() {
    if (!READY.get() && READY.compareAndSet(false, true)) {
      System.out.println("READY");
    }
  }
}
