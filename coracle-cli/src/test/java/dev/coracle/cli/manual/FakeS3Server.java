package dev.coracle.cli.manual;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Serves multipart uploads, listings and deletions of one S3 bucket on the loopback interface. */
final class FakeS3Server implements AutoCloseable {
    final Map<String, byte[]> objects = new ConcurrentSkipListMap<>();
    final Map<String, List<byte[]>> uploads = new ConcurrentSkipListMap<>();
    final List<Integer> partSizes = new CopyOnWriteArrayList<>();
    volatile boolean deniesAborts;
    private final HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);

    FakeS3Server() throws IOException {
        server.createContext("/", exchange -> {
            try (exchange) {
                if (deniesAborts && exchange.getRequestMethod().equals("DELETE")) {
                    exchange.sendResponseHeaders(403, -1);
                    return;
                }
                byte[] response = handle(exchange).getBytes(StandardCharsets.UTF_8);
                exchange.sendResponseHeaders(200, response.length == 0 ? -1 : response.length);
                exchange.getResponseBody().write(response);
            }
        });
        server.start();
    }

    String endpoint() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    private String handle(HttpExchange exchange) throws IOException {
        String key = exchange.getRequestURI().getPath().replaceFirst(".*/", "");
        boolean ofUpload = String.valueOf(exchange.getRequestURI().getQuery()).contains("uploadId=");
        byte[] body = exchange.getRequestBody().readAllBytes();
        switch (exchange.getRequestMethod() + (ofUpload ? " upload" : "")) {
            case "GET" -> {
                return objects.keySet().stream()
                        .map(name -> "<Contents><Key>" + name + "</Key></Contents>")
                        .collect(Collectors.joining("", "<ListBucketResult>", "</ListBucketResult>"));
            }
            case "POST" -> {
                uploads.put(key, new ArrayList<>());
                return "<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>";
            }
            case "PUT upload" -> {
                uploads.get(key).add(body);
                partSizes.add(body.length);
                exchange.getResponseHeaders()
                        .add("ETag", "part" + uploads.get(key).size());
            }
            case "POST upload" -> {
                return complete(key, new String(body, StandardCharsets.UTF_8));
            }
            case "DELETE upload" -> uploads.remove(key);
            case "DELETE" -> objects.remove(key);
            default -> throw new IOException("unexpected request: " + exchange.getRequestURI());
        }
        return "";
    }

    private String complete(String key, String request) {
        List<byte[]> parts = uploads.remove(key);
        ByteArrayOutputStream object = new ByteArrayOutputStream();
        for (String number : Page.matches(Pattern.compile("<ETag>part(\\d+)<"), request)) {
            object.writeBytes(parts.get(Integer.parseInt(number) - 1));
        }
        objects.put(key, object.toByteArray());
        return "<CompleteMultipartUploadResult/>";
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
