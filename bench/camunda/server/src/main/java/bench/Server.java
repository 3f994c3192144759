package bench;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;

/** Camunda's engine and REST API, without its web applications. */
@SpringBootApplication
public class Server {
  public static void main(String[] args) {
    var context = SpringApplication.run(Server.class, args);
    System.out.println("ready at http://127.0.0.1:" + context.getEnvironment().getProperty("local.server.port"));
  }
}
