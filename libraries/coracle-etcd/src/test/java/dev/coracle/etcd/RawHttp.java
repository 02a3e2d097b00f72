package dev.coracle.etcd;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;

/** One connection of HTTP/1.1 without a library, so that chunks can be seen, and anything can be sent. */
final class RawHttp implements AutoCloseable {
    /** A response. The body of a stream is empty, and its chunks are read one by one. */
    record Answer(int status, Map<String, String> headers, String body) {
        JsonObject json() {
            return JsonParser.parseString(body).getAsJsonObject();
        }

        @Override
        public String toString() {
            return status + " " + body;
        }
    }

    private final Socket socket;
    private final InputStream in;

    RawHttp(EtcdServer server) throws IOException {
        this(server, new Socket());
    }

    RawHttp(EtcdServer server, Socket unconnected) throws IOException {
        URI url = server.urls().get(0);
        socket = unconnected;
        socket.setSoTimeout(60_000);
        socket.setTcpNoDelay(true);
        socket.connect(new InetSocketAddress(url.getHost(), url.getPort()));
        in = new BufferedInputStream(socket.getInputStream());
    }

    /** A POST. Single quotes in the body stand for double ones. */
    static String request(String path, String body, String... headers) {
        return "POST " + path + " HTTP/1.1\r\nHost: store\r\nContent-Length: " + body.length() + "\r\n"
                + String.join("\r\n", headers) + (headers.length == 0 ? "" : "\r\n") + "\r\n"
                + body.replace('\'', '"');
    }

    RawHttp send(String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(ISO_8859_1));
        return this;
    }

    Answer post(String path, String body, String... headers) throws IOException {
        return send(request(path, body, headers)).answer();
    }

    Answer get(String path) throws IOException {
        return send("GET " + path + " HTTP/1.1\r\nHost: store\r\n\r\n").answer();
    }

    Answer answer() throws IOException {
        int status = Integer.parseInt(line().substring(9, 12));
        Map<String, String> headers = new HashMap<>();
        for (String line = line(); !line.isEmpty(); line = line()) {
            String[] parts = line.split(": ", 2);
            headers.put(parts[0].toLowerCase(Locale.ROOT), parts[1]);
        }
        int length = Integer.parseInt(headers.getOrDefault("content-length", "0"));
        return new Answer(status, headers, new String(in.readNBytes(length), UTF_8));
    }

    /** The next chunk, which is empty at the end of a stream. */
    String chunk() throws IOException {
        String chunk = new String(in.readNBytes(Integer.parseInt(line(), 16)), UTF_8);
        line();
        return chunk;
    }

    /** The message in the next chunk. */
    JsonObject result() throws IOException {
        return JsonParser.parseString(chunk()).getAsJsonObject().getAsJsonObject("result");
    }

    String line() throws IOException {
        StringBuilder line = new StringBuilder();
        for (int next = in.read(); next != '\n'; next = in.read()) {
            if (next < 0) {
                throw new EOFException();
            }
            line.append((char) next);
        }
        return line.toString().strip();
    }

    /** Waits until the server closes, and returns how many bytes have come before, or -1 for a reset. */
    long bytesUntilClosed() throws IOException {
        try {
            return in.transferTo(OutputStream.nullOutputStream());
        } catch (SocketException e) {
            return -1;
        }
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
