import io.apicurio.registry.utils.converter.AvroConverter;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.json.JsonConverter;
import org.apache.kafka.connect.storage.Converter;

/**
 * Writes records as Kafka Connect does with an Avro converter. It reads lines of a topic, a key
 * and a value, with tabs between them; key and value are what Connect's JSON converter wrote with
 * schemas, in Base64, or empty. It answers each with key and value in Avro, in Base64. Both have
 * to be records: this converter takes no plain text.
 */
public final class Convert {
    public static void main(String[] args) throws Exception {
        Converter[] from = new Converter[2];
        Converter[] to = new Converter[2];
        for (int i = 0; i < 2; i++) {
            boolean isKey = i == 0;
            from[i] = new JsonConverter();
            from[i].configure(Map.of("schemas.enable", "true"), isKey);
            Map<String, Object> settings = new HashMap<>();
            settings.put("apicurio.registry.url", args[0]);
            settings.put("apicurio.registry.auto-register", "true");
            settings.put("apicurio.registry.as-confluent", "true");
            settings.put("apicurio.registry.use-id", "contentId");
            to[i] = new AvroConverter<>();
            to[i].configure(settings, isKey);
        }
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            String[] cells = line.split("\t", -1);
            StringBuilder out = new StringBuilder();
            for (int i = 0; i < 2; i++) {
                byte[] avro = new byte[0];
                if (!cells[i + 1].isEmpty()) {
                    SchemaAndValue data = from[i].toConnectData(cells[0], Base64.getDecoder().decode(cells[i + 1]));
                    avro = to[i].fromConnectData(cells[0], data.schema(), data.value());
                }
                out.append(i == 0 ? "" : "\t").append(avro == null ? "" : Base64.getEncoder().encodeToString(avro));
            }
            System.out.println(out);
        }
    }
}
