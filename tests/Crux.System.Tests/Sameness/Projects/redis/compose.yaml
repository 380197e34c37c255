services:
  redis:
    image: 127.0.0.1:5000/redis:1
    restart: unless-stopped
    command: redis-server --requirepass ${REDIS_PASSWORD} --appendonly yes
    healthcheck:
      test: ["CMD", "redis-cli", "-a", "${REDIS_PASSWORD}", "ping"]
      interval: 1s
      retries: 30
    volumes:
      - data:/data

volumes:
  data:
