import com.amazonaws.services.dynamodbv2.streamsadapter.AmazonDynamoDBStreamsAdapterClient;
import com.amazonaws.services.dynamodbv2.streamsadapter.StreamsSchedulerFactory;
import com.amazonaws.services.dynamodbv2.streamsadapter.model.DynamoDBStreamsProcessRecordsInput;
import com.amazonaws.services.dynamodbv2.streamsadapter.polling.DynamoDBStreamsPollingConfig;
import com.amazonaws.services.dynamodbv2.streamsadapter.processor.DynamoDBStreamsShardRecordProcessor;
import java.net.URI;
import software.amazon.awssdk.auth.credentials.EnvironmentVariableCredentialsProvider;
import software.amazon.awssdk.awscore.client.builder.AwsClientBuilder;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.cloudwatch.CloudWatchAsyncClient;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.streams.DynamoDbStreamsClient;
import software.amazon.kinesis.common.ConfigsBuilder;
import software.amazon.kinesis.common.InitialPositionInStream;
import software.amazon.kinesis.common.InitialPositionInStreamExtended;
import software.amazon.kinesis.exceptions.KinesisClientLibException;
import software.amazon.kinesis.lifecycle.events.InitializationInput;
import software.amazon.kinesis.lifecycle.events.LeaseLostInput;
import software.amazon.kinesis.lifecycle.events.ShardEndedInput;
import software.amazon.kinesis.lifecycle.events.ShutdownRequestedInput;
import software.amazon.kinesis.metrics.MetricsLevel;
import software.amazon.kinesis.metrics.NullMetricsFactory;
import software.amazon.kinesis.processor.RecordProcessorCheckpointer;

/** Reads a stream with Kinesis Client Library 3, and prints a line for each record. Arguments: ENDPOINT STREAM_ARN. */
public class Consumer implements DynamoDBStreamsShardRecordProcessor {
    private static final Region REGION = Region.of(System.getenv("AWS_REGION"));

    private String shard;

    private static <B extends AwsClientBuilder<B, C>, C> C connect(AwsClientBuilder<B, C> builder, String endpoint) {
        return builder.endpointOverride(URI.create(endpoint)).region(REGION).credentialsProvider(EnvironmentVariableCredentialsProvider.create()).build();
    }

    public static void main(String[] args) {
        var adapter = new AmazonDynamoDBStreamsAdapterClient(connect(DynamoDbStreamsClient.builder(), args[0]), REGION);
        var start = InitialPositionInStreamExtended.newInitialPosition(InitialPositionInStream.TRIM_HORIZON);
        // The library requires a CloudWatch client, but does not use it while metrics are off.
        var configs = new ConfigsBuilder(StreamsSchedulerFactory.createSingleStreamTracker(args[1], start), "kcl3", adapter,
            connect(DynamoDbAsyncClient.builder(), args[0]), connect(CloudWatchAsyncClient.builder(), args[0]), "worker", Consumer::new);
        var metrics = configs.metricsConfig().metricsLevel(MetricsLevel.NONE).metricsFactory(new NullMetricsFactory());
        var leases = configs.leaseManagementConfig();
        // Worker metrics would query the EC2 instance metadata service.
        leases.workerUtilizationAwareAssignmentConfig().disableWorkerMetrics(true);

        // Short intervals, so that the test finds new shards quickly.
        leases.failoverTimeMillis(3000).leaseAssignmentIntervalMillis(1000L).shardSyncIntervalMillis(2000);
        var coordinator = configs.coordinatorConfig().parentShardPollIntervalMillis(500).shardConsumerDispatchPollIntervalMillis(250);
        var retrieval = configs.retrievalConfig().retrievalSpecificConfig(new DynamoDBStreamsPollingConfig(adapter).idleTimeBetweenReadsInMillis(500));

        StreamsSchedulerFactory.createScheduler(configs.checkpointConfig(), coordinator, leases, configs.lifecycleConfig(), metrics,
            configs.processorConfig(), retrieval, adapter).run();
    }

    @Override
    public void initialize(InitializationInput input) {
        shard = input.shardId();
    }

    @Override
    public void processRecords(DynamoDBStreamsProcessRecordsInput input) {
        for (var record : input.records()) {
            var change = record.getRecord().dynamodb();
            var item = change.newImage();
            System.out.println(String.join(" ", shard, change.sequenceNumber(), item.get("pk").s(), item.get("version").n()));
        }
        checkpoint(input.checkpointer());
    }

    @Override
    public void leaseLost(LeaseLostInput input) {
        // The next owner continues at the last checkpoint.
    }

    @Override
    public void shardEnded(ShardEndedInput input) {
        checkpoint(input.checkpointer());
    }

    @Override
    public void shutdownRequested(ShutdownRequestedInput input) {
        checkpoint(input.checkpointer());
    }

    private static void checkpoint(RecordProcessorCheckpointer checkpointer) {
        try {
            checkpointer.checkpoint();
        } catch (KinesisClientLibException e) {
            throw new IllegalStateException("the checkpoint failed, so records may be delivered again", e);
        }
    }
}
