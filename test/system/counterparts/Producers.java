import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** Runs Kafka's own producers. Each line of the input is a command in JSON, and is answered with one line. */
public class Producers {
  public static void main(String[] arguments) throws Exception {
    var json = new ObjectMapper();
    var producers = new HashMap<JsonNode, KafkaProducer<String, String>>();
    var input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) {
      var command = json.readTree(line);
      try {
        var producer = producers.computeIfAbsent(command.get("settings"), each -> open(arguments[0], each));
        switch (command.get("action").asText()) {
          case "begin" -> producer.beginTransaction();
          case "commit" -> producer.commitTransaction();
          case "abort" -> producer.abortTransaction();
          case "send" -> send(producer, command.get("topic").asText(), command.get("records"));
          default -> throw new IllegalArgumentException(line);
        }
        System.out.println("done");
      } catch (Exception error) {
        System.out.println(json.writeValueAsString(error.toString()));
      }
    }
  }

  static KafkaProducer<String, String> open(String server, JsonNode given) {
    // The records of one command share a batch, because only the flush sends them.
    var settings =
        new HashMap<String, Object>(
            Map.of("bootstrap.servers", server, "enable.metrics.push", false, "linger.ms", 60_000));
    given.properties().forEach(each -> settings.put(each.getKey(), each.getValue().asText()));
    var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    if (given.has("transactional.id")) producer.initTransactions();
    return producer;
  }

  static void send(KafkaProducer<String, String> producer, String topic, JsonNode records) throws Exception {
    var results = new ArrayList<Future<?>>();
    for (var each : records) {
      results.add(producer.send(new ProducerRecord<>(topic, each.path("key").textValue(), each.path("value").textValue())));
    }
    producer.flush();
    for (var result : results) result.get();
  }
}
