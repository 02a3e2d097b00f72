package dev.coracle.transport.http;

import static dev.coracle.transport.http.NettyFutureUtils.ignore;

import dev.coracle.node.transport.HostPort;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.util.concurrent.Future;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends Raft messages to a peer as individual HTTP POST requests, for use while the peer has not opened a stream. The
 * requests are sent one at a time on a single connection, which preserves their order. A message whose request fails is
 * dropped.
 */
final class HttpPostSender {
    private static final String CONTENT_TYPE = "application/protobuf";

    /** The idle time after which a connection is not reused, because etcd closes idle connections after 5 seconds. */
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final PeerConnections link;
    private final TransportContext context;
    private final RepeatedFailureLogger troubles;
    private final ArrayDeque<QueuedMessage> queue = new ArrayDeque<>();
    private @Nullable Sender current;

    HttpPostSender(PeerConnections link) {
        this.link = link;
        this.context = link.context;
        troubles = new RepeatedFailureLogger("posts to " + link.name());
    }

    void add(QueuedMessage queued) {
        if (queue.size() < context.config.maxPosts) {
            queue.add(queued);
        } else {
            link.release(queued);
            link.drop();
        }
    }

    /** Sends the next queued message, unless one is in flight. */
    void pump() {
        if (queue.isEmpty()) {
            return;
        }
        if (current != null) {
            current.sendNext();
            return;
        }
        HostPort address = link.address();
        if (address == null) {
            link.dropAll(queue);
        } else {
            current = new Sender(address);
            current.open();
        }
    }

    /** Closes the connection, and drops all queued messages. */
    void disconnect() {
        if (current != null) {
            current.abandon();
            current = null;
        }
        link.dropAll(queue);
    }

    private final class Sender extends ClientConnection {
        private @Nullable Channel open;
        private @Nullable QueuedMessage underWay;
        private @Nullable PeerHttpResponse answer;
        private boolean staysOpen;
        private int sentBefore;
        private @Nullable Future<?> timer;

        Sender(HostPort address) {
            super(link.context, address);
        }

        @Override
        void onOpen(Channel fresh) {
            open = fresh;
            sendNext();
        }

        void sendNext() {
            Channel to = open;
            if (to == null || underWay != null) {
                return;
            }
            QueuedMessage next = queue.poll();
            if (next == null) {
                setTimer(IDLE_NANOS, this::retire);
                return;
            }
            underWay = next;
            setTimer(
                    context.config.silenceTimeout.toNanos(),
                    () -> end("no answer within " + context.config.silenceTimeout.toMillis() + " ms"));
            ByteBuf body = to.alloc().buffer(next.sizeBytes());
            FrameEncoder.write(context.messages, next.message(), next.sizeBytes(), body);
            ignore(to.write(signed(post(RaftHttpProtocol.POST_PATH, CONTENT_TYPE, next.sizeBytes()), null)));
            ignore(to.writeAndFlush(new DefaultLastHttpContent(body)));
        }

        private void setTimer(long nanos, Runnable task) {
            stopTimer();
            timer = context.later(task, nanos);
        }

        private void stopTimer() {
            if (timer != null) {
                timer.cancel(false);
            }
        }

        void abandon() {
            stopTimer();
            close();
            if (underWay != null) {
                link.release(underWay);
                underWay = null;
                link.drop();
            }
        }

        private void retire() {
            stopTimer();
            close();
            if (current == this) {
                current = null;
            }
        }

        @Override
        void onAnswer(HttpResponse head) {
            answer = new PeerHttpResponse(head);
            staysOpen = HttpUtil.isKeepAlive(head);
        }

        @Override
        void onBody(ByteBuf bytes) {
            if (answer != null) {
                answer.add(bytes);
            }
        }

        @Override
        void onAnswerEnd() {
            QueuedMessage sent = underWay;
            PeerHttpResponse outcome = answer;
            if (sent == null || outcome == null) {
                end("an unexpected response");
                return;
            }
            underWay = null;
            answer = null;
            sentBefore++;
            link.release(sent);
            if (outcome.isDone()) {
                troubles.healthy();
                link.activate();
                context.config.listener.sent(link.peer, sent.sizeBytes());
            } else {
                troubles.note(outcome.toString());
                link.refused(outcome);
                link.drop();
            }
            if (!staysOpen || !outcome.isDone()) {
                retire();
            }
            if (queue.isEmpty() && outcome.isDone()) {
                link.caughtUp();
            }
            if (isOver()) {
                pump();
            } else {
                sendNext();
            }
        }

        @Override
        void onEnd(String trouble) {
            stopTimer();
            if (current == this) {
                current = null;
            }
            QueuedMessage lost = underWay;
            underWay = null;
            if (lost == null && open != null) {
                // No message was in flight, so the peer has merely closed an idle connection. This is not a failure.
                pump();
                return;
            }
            if (lost != null && sentBefore > 0 && answer == null) {
                // Resend, because the peer may have closed the idle connection just as the message left. A duplicate is
                // harmless.
                queue.addFirst(lost);
                pump();
                return;
            }
            if (lost != null) {
                link.release(lost);
                link.drop();
            }
            troubles.note(trouble);
            link.deactivate("post: " + trouble);
            link.dropAll(queue);
        }
    }
}
