services:
  db:
    image: 127.0.0.1:5000/mariadb:1
    restart: always
    command: --transaction-isolation=READ-COMMITTED
    env_file: db.env
    environment:
      - MARIADB_DATABASE=shop
      - MARIADB_USER=shop
    healthcheck:
      test: mariadb -h 127.0.0.1 -u $$MARIADB_USER -p$$MARIADB_PASSWORD -e 'select 1'
      interval: 2s
      start_period: 1m
    volumes:
      - ./mysql:/var/lib/mysql
      - ./init/visits.sql:/docker-entrypoint-initdb.d/visits.sql
