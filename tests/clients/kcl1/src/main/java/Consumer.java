import com.amazonaws.auth.EnvironmentVariableCredentialsProvider;
import com.amazonaws.client.builder.AwsClientBuilder.EndpointConfiguration;
import com.amazonaws.services.dynamodbv2.AmazonDynamoDBClientBuilder;
import com.amazonaws.services.dynamodbv2.AmazonDynamoDBStreamsClientBuilder;
import com.amazonaws.services.dynamodbv2.model.BillingMode;
import com.amazonaws.services.dynamodbv2.streamsadapter.AmazonDynamoDBStreamsAdapterClient;
import com.amazonaws.services.dynamodbv2.streamsadapter.StreamsWorkerFactory;
import com.amazonaws.services.dynamodbv2.streamsadapter.model.RecordAdapter;
import com.amazonaws.services.kinesis.clientlibrary.exceptions.KinesisClientLibException;
import com.amazonaws.services.kinesis.clientlibrary.interfaces.IRecordProcessorCheckpointer;
import com.amazonaws.services.kinesis.clientlibrary.interfaces.v2.IRecordProcessor;
import com.amazonaws.services.kinesis.clientlibrary.lib.worker.InitialPositionInStream;
import com.amazonaws.services.kinesis.clientlibrary.lib.worker.KinesisClientLibConfiguration;
import com.amazonaws.services.kinesis.clientlibrary.lib.worker.ShutdownReason;
import com.amazonaws.services.kinesis.clientlibrary.types.InitializationInput;
import com.amazonaws.services.kinesis.clientlibrary.types.ProcessRecordsInput;
import com.amazonaws.services.kinesis.clientlibrary.types.ShutdownInput;
import com.amazonaws.services.kinesis.metrics.impl.NullMetricsFactory;
import java.util.concurrent.Executors;

/** Reads a stream with Kinesis Client Library 1, and prints a line for each record. Arguments: ENDPOINT STREAM_ARN. */
public class Consumer implements IRecordProcessor {
    private String shard;

    public static void main(String[] args) {
        var endpoint = new EndpointConfiguration(args[0], System.getenv("AWS_REGION"));
        var credentials = new EnvironmentVariableCredentialsProvider();
        var tables = AmazonDynamoDBClientBuilder.standard().withEndpointConfiguration(endpoint).withCredentials(credentials).build();
        var streams = AmazonDynamoDBStreamsClientBuilder.standard().withEndpointConfiguration(endpoint).withCredentials(credentials).build();
        var config = new KinesisClientLibConfiguration("kcl1", args[1], credentials, "worker")
            .withInitialPositionInStream(InitialPositionInStream.TRIM_HORIZON)
            .withBillingMode(BillingMode.PAY_PER_REQUEST)
            .withMaxRecords(1000);

        // Short intervals, so that the test finds new shards quickly.
        config.withFailoverTimeMillis(3000).withShardSyncIntervalMillis(2000).withParentShardPollIntervalMillis(500).withIdleTimeBetweenReadsInMillis(500);

        StreamsWorkerFactory.createDynamoDbStreamsWorker(Consumer::new, config, new AmazonDynamoDBStreamsAdapterClient(streams), tables,
            new NullMetricsFactory(), Executors.newCachedThreadPool()).run();
    }

    @Override
    public void initialize(InitializationInput input) {
        shard = input.getShardId();
    }

    @Override
    public void processRecords(ProcessRecordsInput input) {
        for (var record : input.getRecords()) {
            var change = ((RecordAdapter) record).getInternalObject().getDynamodb();
            var item = change.getNewImage();
            System.out.println(String.join(" ", shard, change.getSequenceNumber(), item.get("pk").getS(), item.get("version").getN()));
        }
        checkpoint(input.getCheckpointer());
    }

    @Override
    public void shutdown(ShutdownInput input) {
        if (input.getShutdownReason() == ShutdownReason.TERMINATE) {
            checkpoint(input.getCheckpointer());
        }
    }

    private static void checkpoint(IRecordProcessorCheckpointer checkpointer) {
        try {
            checkpointer.checkpoint();
        } catch (KinesisClientLibException e) {
            throw new IllegalStateException("the checkpoint failed, so records may be delivered again", e);
        }
    }
}
