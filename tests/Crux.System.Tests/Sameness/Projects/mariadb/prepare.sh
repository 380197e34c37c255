printf 'MARIADB_ROOT_PASSWORD=quince\nMARIADB_PASSWORD=pear\n' >db.env
